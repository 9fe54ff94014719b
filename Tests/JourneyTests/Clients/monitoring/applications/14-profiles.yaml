# ask: ingress/profiles
# cause: Probe
# why: The readiness probe asks for /healthz while the application serves /health, so the Service has no ready endpoints.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: profiles
spec:
  replicas: 2
  selector:
    matchLabels:
      app: profiles
  template:
    metadata:
      labels:
        app: profiles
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
          echo ok > /tmp/www/health
          echo ok > /tmp/www/index.html
          exec httpd -f -p 8080 -h /tmp/www
        ports:
        - name: http
          containerPort: 8080
        readinessProbe:
          httpGet:
            path: /healthz
            port: http
          periodSeconds: 3
        livenessProbe:
          httpGet:
            path: /health
            port: http
          initialDelaySeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: profiles
spec:
  selector:
    app: profiles
  ports:
  - name: http
    port: 80
    targetPort: http
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: profiles
spec:
  rules:
  - host: profiles.example.test
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: profiles
            port:
              number: 80
