# ask: deployment/catalog
# cause: Probe
# why: The application needs 45 seconds to start and the liveness probe stops it after about six, so it looks like a crash loop.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: catalog
spec:
  replicas: 1
  selector:
    matchLabels:
      app: catalog
  template:
    metadata:
      labels:
        app: catalog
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
          trap "echo Shutting down. >&2; exit 1" TERM
          echo "Loading the catalog."
          sleep 45 &
          wait
          mkdir -p /tmp/www
          echo ok > /tmp/www/index.html
          exec httpd -f -p 8080 -h /tmp/www
        ports:
        - name: http
          containerPort: 8080
        livenessProbe:
          httpGet:
            path: /
            port: 8080
          initialDelaySeconds: 3
          periodSeconds: 3
          failureThreshold: 2
        readinessProbe:
          httpGet:
            path: /
            port: 8080
          periodSeconds: 3
