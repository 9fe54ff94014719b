# Two web servers that the cluster's Ingress controller publishes over HTTP and HTTPS. With an
# ADDRESS from "kubectl get ingress hello":
#
#     curl --resolve hello.example.com:80:ADDRESS http://hello.example.com
#
# Until the Secret hello-tls exists, HTTPS uses Traefik's own self-signed certificate. To make one:
#
#     openssl req -x509 -newkey rsa:2048 -nodes -keyout tls.key -out tls.crt \
#         -subj /CN=hello.example.com -addext subjectAltName=DNS:hello.example.com
#     kubectl create secret tls hello-tls --cert tls.crt --key tls.key
#     curl --cacert tls.crt --resolve hello.example.com:443:ADDRESS https://hello.example.com
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hello
spec:
  replicas: 2
  selector:
    matchLabels:
      app: hello
  template:
    metadata:
      labels:
        app: hello
    spec:
      containers:
        - name: httpd
          image: busybox
          imagePullPolicy: IfNotPresent
          command: [sh, -c, "hostname >/tmp/index.html; exec httpd -f -p 8080 -h /tmp"]
          ports:
            - containerPort: 8080
          readinessProbe:
            httpGet: {port: 8080}
---
apiVersion: v1
kind: Service
metadata:
  name: hello
spec:
  selector:
    app: hello
  ports:
    - port: 80
      targetPort: 8080
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: hello
spec:
  tls:
    - hosts: [hello.example.com]
      secretName: hello-tls
  rules:
    - host: hello.example.com
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: hello
                port:
                  number: 80
