# ask: service/reports
# cause: Rejected
# why: The container has a memory limit of 64Mi while the LimitRange allows at most 32Mi, so no Pod is ever created.
apiVersion: v1
kind: LimitRange
metadata:
  name: team-limits
spec:
  limits:
  - type: Container
    max:
      memory: 32Mi
---
apiVersion: v1
kind: Service
metadata:
  name: reports
spec:
  selector:
    app: reports
  ports:
  - name: http
    port: 80
    targetPort: 8080
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: reports
spec:
  replicas: 1
  selector:
    matchLabels:
      app: reports
  template:
    metadata:
      labels:
        app: reports
    spec:
      terminationGracePeriodSeconds: 2
      containers:
      - name: web
        image: busybox
        imagePullPolicy: IfNotPresent
        command:
        - sh
        - -c
        - |
          mkdir -p /tmp/www
          echo ok > /tmp/www/index.html
          exec httpd -f -p 8080 -h /tmp/www
        ports:
        - name: http
          containerPort: 8080
        resources:
          requests:
            memory: 16Mi
          limits:
            memory: 64Mi
