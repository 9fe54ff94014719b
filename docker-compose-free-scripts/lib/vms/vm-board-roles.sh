# shellcheck shell=sh disable=SC2154 # Variables are set by test-vms.
# What test-vms --arm64 tests on the board as a server, and again as a worker.

test_board_network() {
    deploy_examples vm-2
    expect "a Pod on the board is arm64" test "$(kubectl exec busybox2 -- uname -m)" = aarch64
    await "the board resolves the short name" resolves "$network.12"
    await "its Pod reaches all others" reaches_all
    kubectl delete deployment web
}

# test_board_volume ROLE: a PVC of the board is backed up, and restored on amd64.
test_board_volume() {
    kubectl apply --filename - <<END
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
  spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: writer}, spec: {
  nodeSelector: {kubernetes.io/arch: arm64},
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}],
  containers: [{name: a, image: busybox, volumeMounts: [{name: data, mountPath: /data}],
    command: [sh, -c, "echo $1 \`uname -m\` >/data/file; sleep 3600"]}]}}
END
    await "the board writes a volume" kubectl exec writer -- cat /data/file
    await "the volume is backed up" on 1 podmesh backup now
    kubectl apply --filename - <<END
---
{apiVersion: v1, kind: PersistentVolumeClaim,
  metadata: {name: copy, annotations: {volume.kubernetes.io/selected-node: vm-1}},
  spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
END
    kubectl wait --for 'jsonpath={.status.phase}=Bound' pvc/copy --timeout 300s
    await "a copy is restored" on 1 podmesh backup restore --pvc data --as copy --yes
    expect "amd64 has the file" on 1 "grep '$1 aarch64' /var/lib/podmesh/volumes/*/file"
}

test_board_as_worker() {
    boot 3
    await "vm-3 returns" is_ready 3
    kubectl delete deployments,pods,pvc --all --now
    on 2 podmesh reset --yes --delete-volumes
    mirror_settings | put 2 /dev/stdin /etc/podmesh/registries.yaml
    on 2 "$(on 1 podmesh token create --worker)" >/dev/null
    await "three nodes are Ready" is_ready 3
    expect "the board is a worker" \
        test "$(kubectl get nodes --selector podmesh.io/worker --output name)" = node/vm-2
    test_board_network
    on 3 "mount $network.11:/srv/backups /srv/backups"
    test_board_volume worker
    run_on vm-2 multi busybox
    cut_vm_power 2
    await "a server takes over the worker's replica" runs_on 'vm-[13]' multi
    expect "the replica runs commands" test "$(kubectl exec deployment/multi -- uname -m)" = x86_64
}
