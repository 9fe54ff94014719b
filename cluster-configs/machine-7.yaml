# Node 7 of a cluster in one network segment; docker-compose-free-scripts/up starts it. On a
# real node this file is /etc/podmesh/config.yaml, with that node's name and address.
# every-field.yaml shows all fields.
name: machine-7
address: 172.30.77.17

api:
    # A virtual IP that fails over, so one kubeconfig keeps working when a node fails.
    virtualAddress: 172.30.77.10

kubelet:
    # These nodes have no registry; docker-compose-free-scripts/setup builds their images.
    acceptPresentImages: true
    # Time for Pods to terminate at node shutdown; short, because these are only demo Pods.
    shutdownGracePeriodSeconds: 5
