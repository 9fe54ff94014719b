# ask: pod/notifier
# cause: Rejected
# why: The Pod sets runAsNonRoot without a user, and the image runs as root, so the node refuses to start the container.
apiVersion: v1
kind: Pod
metadata:
  name: notifier
spec:
  terminationGracePeriodSeconds: 2
  containers:
  - name: app
    image: busybox
    imagePullPolicy: IfNotPresent
    command:
    - sh
    - -c
    - |
      while true; do sleep 30; done
  securityContext:
    runAsNonRoot: true
