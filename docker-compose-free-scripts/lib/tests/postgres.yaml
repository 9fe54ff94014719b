# PostgreSQL under the restricted Pod Security level, on a local PVC and node port 30432.
apiVersion: v1
kind: Namespace
metadata:
  name: restricted
  labels: {pod-security.kubernetes.io/enforce: restricted}
---
apiVersion: v1
kind: Service
metadata: {name: postgres, namespace: restricted}
spec:
  type: NodePort
  selector: {app: postgres}
  ports: [{port: 5432, nodePort: 30432}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: postgres, namespace: restricted}
spec:
  selector: {matchLabels: {app: postgres}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 256Mi}}}
  template:
    metadata: {labels: {app: postgres}}
    spec:
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        fsGroup: 65534
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: postgres
          image: postgres:debian
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          env: [{name: PGDATA, value: /volume/data}, {name: TZ, value: UTC0}]
          readinessProbe: {tcpSocket: {port: 5432}}
          volumeMounts: [{name: data, mountPath: /volume}]
          command:
            - sh
            - -ec
            - |
              if [ ! -d $PGDATA ]; then
                initdb --username postgres --auth trust
                echo 'host all all all trust' >>$PGDATA/pg_hba.conf
                initdb --sync-only
              fi
              chmod 700 $PGDATA
              exec postgres -h 0.0.0.0 -k /tmp
