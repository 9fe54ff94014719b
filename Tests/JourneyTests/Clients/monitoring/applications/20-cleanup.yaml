# ask: cronjob/cleanup
# cause: NotFound
# why: The Job template names the ServiceAccount cleanup, but the account was created as cleanup-sa.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: cleanup-sa
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: cleanup
spec:
  schedule: '* * * * *'
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        spec:
          terminationGracePeriodSeconds: 2
          containers:
          - name: cleanup
            image: busybox
            imagePullPolicy: IfNotPresent
            command:
            - sh
            - -c
            - echo "Nothing is left to clean."
          restartPolicy: OnFailure
          serviceAccountName: cleanup
