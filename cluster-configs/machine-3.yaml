# Machine 3 of a cluster in one network segment; docker-compose-free-scripts/up starts it. On a
# real machine this file is /etc/podmesh/config.yaml, with the machine's own name and address.
# every-field.yaml tells what else can be set.
name: machine-3
address: 172.30.77.13

api:
    # Moves when its holder fails, so one kubeconfig serves whatever machine dies.
    virtualAddress: 172.30.77.10

kubelet:
    # These machines have no registry; their images are imported (docker-compose-free-scripts/setup).
    acceptPresentImages: true
    # Pods end before their machine is switched off in order; those here may be killed soon.
    shutdownGracePeriodSeconds: 5
