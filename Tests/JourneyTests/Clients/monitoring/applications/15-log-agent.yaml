# ask: daemonset/log-agent
# cause: NoPods
# why: The node selector asks for the operating system Linux with a capital letter, so no node matches and no Pod is created.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: log-agent
spec:
  selector:
    matchLabels:
      app: log-agent
  template:
    metadata:
      labels:
        app: log-agent
    spec:
      terminationGracePeriodSeconds: 2
      containers:
      - name: agent
        image: busybox
        imagePullPolicy: IfNotPresent
        command:
        - sh
        - -c
        - |
          while true; do sleep 30; done
      nodeSelector:
        kubernetes.io/os: Linux
