# ask: ingress/forum
# cause: NotFound
# why: The Ingress points to a Service named forum, but the Service is called forum-svc.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: forum
spec:
  replicas: 1
  selector:
    matchLabels:
      app: forum
  template:
    metadata:
      labels:
        app: forum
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
---
apiVersion: v1
kind: Service
metadata:
  name: forum-svc
spec:
  selector:
    app: forum
  ports:
  - name: http
    port: 80
    targetPort: 8080
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: forum
spec:
  rules:
  - host: forum.example.test
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: forum
            port:
              number: 80
