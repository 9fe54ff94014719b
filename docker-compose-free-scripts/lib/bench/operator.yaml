# An operator that only wins an election, with the official Python client and a Lease of 60 s.
# operator_manifests in lease-bench.sh fills in the words in capitals.
apiVersion: v1
kind: ServiceAccount
metadata: {name: operator}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: operator}
rules: [{apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: operator}
subjects: [{kind: ServiceAccount, name: operator}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: operator}
spec:
  selector: {matchLabels: {app: operator}}
  template:
    metadata:
      labels: {app: operator}
      annotations: {podmesh.io/failover: CLASS}
    spec:
      serviceAccountName: operator
      terminationGracePeriodSeconds: 2
      containers:
        - name: operator
          image: busybox
          imagePullPolicy: IfNotPresent
          env: [{name: PYTHONPATH, value: /clients}, {name: LD_LIBRARY_PATH, value: /python/lib}]
          command:
            - /python/bin/python3
            - -uc
            - |
              import socket, uuid
              from kubernetes import config
              from kubernetes.leaderelection import electionconfig, leaderelection
              from kubernetes.leaderelection.resourcelock.leaselock import LeaseLock

              config.load_incluster_config()
              lock = LeaseLock("operator", "default", f"{socket.gethostname()}_{uuid.uuid4()}")
              leaderelection.LeaderElection(electionconfig.Config(
                  lock, lease_duration=60, renew_deadline=40, retry_period=2,
                  onstarted_leading=lambda: print("leading"), onstopped_leading=None)).run()
          volumeMounts:
            - {name: clients, mountPath: /clients, readOnly: true}
            - {name: python, mountPath: /python, readOnly: true}
            - {name: usr, mountPath: /usr, readOnly: true}
      volumes:
        - {name: clients, hostPath: {path: "CLIENTS", type: Directory}}
        - {name: python, hostPath: {path: "PREFIX", type: Directory}}
        - {name: usr, hostPath: {path: /usr}}
