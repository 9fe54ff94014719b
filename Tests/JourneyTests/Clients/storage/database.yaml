# The host's PostgreSQL on a volume of the test driver. Also valid with the kind Deployment.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: db}
spec:
  storageClassName: loop
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 256Mi}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      securityContext: {runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534}
      containers:
        - name: postgres
          image: busybox
          ports: [{containerPort: 5432, hostPort: 5432}]
          env: [{name: PGDATA, value: /volume/data}]
          command:
            - sh
            - -ec
            - |
              for directory in /usr/lib/postgresql/*/bin; do PATH=$directory:$PATH; done
              if [ ! -d $PGDATA ]; then
                initdb --username postgres --auth trust --data-checksums --no-sync
                echo 'host all all all trust' >>$PGDATA/pg_hba.conf
                echo 'CREATE TABLE rows (id text PRIMARY KEY)' | postgres --single postgres
                initdb --sync-only
              fi
              # fsGroup grants more than PostgreSQL accepts.
              chmod 700 $PGDATA
              exec postgres -h 0.0.0.0 -k /tmp
          volumeMounts:
            - {name: data, mountPath: /volume}
            - {name: usr, mountPath: /usr, readOnly: true}
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: db}}
        - {name: usr, hostPath: {path: /usr}}
