# A server that sends the time over one TCP connection, and a client that only listens. The client
# has no timeout, and connects again when the connection breaks:
#
#     kubectl logs --follow listener
#
# In the local cluster, the server starts on machine-2 and the client on machine-1.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: clock
spec:
  selector:
    matchLabels:
      app: clock
  template:
    metadata:
      labels:
        app: clock
    spec:
      terminationGracePeriodSeconds: 1
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              preference:
                matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [machine-2]}]
      containers:
        - name: clock
          image: busybox
          imagePullPolicy: IfNotPresent
          env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
          command: [nc, -ll, -p, "1313", -e, sh, -c, 'while date "+%T from $NODE"; do sleep 1; done']
          readinessProbe:
            tcpSocket: {port: 1313}
---
apiVersion: v1
kind: Service
metadata:
  name: clock
spec:
  selector:
    app: clock
  ports:
    - port: 1313
---
apiVersion: v1
kind: Pod
metadata:
  name: listener
spec:
  terminationGracePeriodSeconds: 1
  affinity:
    nodeAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          preference:
            matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [machine-1]}]
  containers:
    - name: listener
      image: busybox
      imagePullPolicy: IfNotPresent
      # Without an open standard input, nc would close its half of the connection.
      stdin: true
      command: [sh, -c, "while :; do echo connecting; nc clock 1313; sleep 0.2; done"]
