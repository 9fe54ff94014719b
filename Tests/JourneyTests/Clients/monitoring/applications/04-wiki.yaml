# ask: ingress/wiki
# cause: healthy
# why: Nothing is wrong, because the server listens on the target port 8080 and the stale containerPort of 80 is only informational.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: wiki
spec:
  replicas: 1
  selector:
    matchLabels:
      app: wiki
  template:
    metadata:
      labels:
        app: wiki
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
        - name: legacy
          containerPort: 80
---
apiVersion: v1
kind: Service
metadata:
  name: wiki
spec:
  selector:
    app: wiki
  ports:
  - name: http
    port: 80
    targetPort: 8080
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: wiki
spec:
  rules:
  - host: wiki.example.test
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: wiki
            port:
              name: http
