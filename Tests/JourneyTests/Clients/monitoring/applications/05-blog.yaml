# ask: service/blog
# cause: WrongPort
# why: The targetPort and the containerPort both say 80, but the server listens on 8080.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: blog
spec:
  replicas: 2
  selector:
    matchLabels:
      app: blog
  template:
    metadata:
      labels:
        app: blog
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
          containerPort: 80
---
apiVersion: v1
kind: Service
metadata:
  name: blog
spec:
  selector:
    app: blog
  ports:
  - name: http
    port: 80
    targetPort: 80
