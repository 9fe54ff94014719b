# ask: job/import
# cause: healthy
# why: Nothing is wrong, because the first attempt fails, the retry succeeds and the Job completes.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: import-state
spec:
  accessModes:
  - ReadWriteOnce
  resources:
    requests:
      storage: 16Mi
---
apiVersion: batch/v1
kind: Job
metadata:
  name: import
spec:
  backoffLimit: 3
  template:
    spec:
      terminationGracePeriodSeconds: 2
      containers:
      - name: import
        image: busybox
        imagePullPolicy: IfNotPresent
        command:
        - sh
        - -c
        - |
          if [ ! -f /state/tried ]; then
            touch /state/tried
            echo "ERROR: The source is busy." >&2
            exit 1
          fi
          echo "Imported 12 rows."
        volumeMounts:
        - name: state
          mountPath: /state
      restartPolicy: Never
      volumes:
      - name: state
        persistentVolumeClaim:
          claimName: import-state
