# ask: service/billing
# cause: NotFound
# why: The Secret exists, but its key is db-password and the container asks for DB_PASSWORD.
apiVersion: v1
kind: Secret
metadata:
  name: billing-db
stringData:
  db-user: billing
  db-password: test-value
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: billing
spec:
  replicas: 1
  selector:
    matchLabels:
      app: billing
  template:
    metadata:
      labels:
        app: billing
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
        env:
        - name: DB_USER
          valueFrom:
            secretKeyRef:
              name: billing-db
              key: db-user
        - name: DB_PASSWORD
          valueFrom:
            secretKeyRef:
              name: billing-db
              key: DB_PASSWORD
---
apiVersion: v1
kind: Service
metadata:
  name: billing
spec:
  selector:
    app: billing
  ports:
  - name: http
    port: 80
    targetPort: 8080
