# ask: job/migrate
# cause: Crash
# why: The whole command line is written as one list item, so the runtime looks for an executable with that name.
apiVersion: batch/v1
kind: Job
metadata:
  name: migrate
spec:
  backoffLimit: 1
  template:
    spec:
      terminationGracePeriodSeconds: 2
      containers:
      - name: migrate
        image: busybox
        imagePullPolicy: IfNotPresent
        command:
        - sh -c "echo Migrating; sleep 1"
      restartPolicy: Never
