# ask: service/sessions
# cause: healthy
# why: Nothing is wrong, because the missing ConfigMap and Secret are optional and the startup probe fails only during a short warm-up.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: sessions
spec:
  replicas: 1
  selector:
    matchLabels:
      app: sessions
  template:
    metadata:
      labels:
        app: sessions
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
          sleep 8
          mkdir -p /tmp/www
          echo ok > /tmp/www/index.html
          exec httpd -f -p 8080 -h /tmp/www
        ports:
        - name: http
          containerPort: 8080
        envFrom:
        - configMapRef:
            name: sessions-overrides
            optional: true
        volumeMounts:
        - name: extra
          mountPath: /etc/extra
        startupProbe:
          httpGet:
            path: /
            port: 8080
          periodSeconds: 2
          failureThreshold: 30
        livenessProbe:
          httpGet:
            path: /
            port: 8080
        readinessProbe:
          httpGet:
            path: /
            port: 8080
          periodSeconds: 2
      volumes:
      - name: extra
        secret:
          secretName: sessions-extra
          optional: true
---
apiVersion: v1
kind: Service
metadata:
  name: sessions
spec:
  selector:
    app: sessions
  ports:
  - name: http
    port: 80
    targetPort: http
