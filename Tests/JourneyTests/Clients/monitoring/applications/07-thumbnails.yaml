# ask: service/thumbnails
# cause: OutOfMemory
# why: The server needs a 48 MiB buffer at startup under a 24Mi limit, so it is killed and its probes never pass.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: thumbnails
spec:
  replicas: 1
  selector:
    matchLabels:
      app: thumbnails
  template:
    metadata:
      labels:
        app: thumbnails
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
          set -e
          echo "Warming the cache."
          sleep 4
          dd if=/dev/zero of=/dev/null bs=48M count=1
          mkdir -p /tmp/www
          echo ok > /tmp/www/index.html
          exec httpd -f -p 8080 -h /tmp/www
        ports:
        - name: http
          containerPort: 8080
        resources:
          limits:
            memory: 24Mi
        readinessProbe:
          httpGet:
            path: /
            port: 8080
          periodSeconds: 2
        livenessProbe:
          httpGet:
            path: /
            port: 8080
          initialDelaySeconds: 20
          periodSeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: thumbnails
spec:
  selector:
    app: thumbnails
  ports:
  - name: http
    port: 80
    targetPort: 8080
