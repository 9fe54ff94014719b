# A Pod that other Pods find as busybox-2.default-subdomain.default.svc.cluster.local.
apiVersion: v1
kind: Pod
metadata:
  name: busybox2
  labels:
    name: busybox
spec:
  hostname: busybox-2
  subdomain: default-subdomain
  containers:
    - name: busybox
      image: busybox
      imagePullPolicy: IfNotPresent
      command: [sleep, "3600"]
---
apiVersion: v1
kind: Service
metadata:
  name: default-subdomain
spec:
  clusterIP: None
  selector:
    name: busybox
  ports:
    - name: foo
      port: 1234
      targetPort: 1234
