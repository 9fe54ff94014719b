# The test driver's objects. Start controller.py first, with `store` in the cluster's state
# directory.
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: loop.test.podmesh.io
  # A detach revokes the node's loop device.
  annotations: {podmesh.io/revokes-access: "true"}
spec: {attachRequired: true, fsGroupPolicy: File}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: loop}
provisioner: loop.test.podmesh.io
reclaimPolicy: Retain
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: csi-loop}
spec:
  selector: {matchLabels: {app: csi-loop}}
  template:
    metadata: {labels: {app: csi-loop}}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: plugin
          # Python, gRPC and mount come from the host's /usr.
          image: busybox
          command: [/usr/bin/python3, /store/plugin.py]
          env:
            - {name: PATH, value: /usr/bin}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          securityContext: {privileged: true}
          volumeMounts:
            - {name: pods, mountPath: /var/lib/kubelet/pods, mountPropagation: Bidirectional}
            - {name: plugins, mountPath: /var/lib/kubelet/plugins, mountPropagation: Bidirectional}
            - {name: registry, mountPath: /var/lib/kubelet/plugins_registry}
            # Not at /dev, where the termination log would leave a file on the host.
            - {name: dev, mountPath: /host/dev}
            - {name: store, mountPath: /store}
            - {name: usr, mountPath: /usr, readOnly: true}
      volumes:
        - {name: pods, hostPath: {path: /var/lib/kubelet/pods, type: Directory}}
        - {name: plugins, hostPath: {path: /var/lib/kubelet/plugins, type: Directory}}
        - {name: registry, hostPath: {path: /var/lib/kubelet/plugins_registry, type: Directory}}
        - {name: dev, hostPath: {path: /dev}}
        - {name: store, hostPath: {path: /run/podmesh/state/store, type: Directory}}
        - {name: usr, hostPath: {path: /usr}}
