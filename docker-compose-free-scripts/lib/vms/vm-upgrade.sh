# shellcheck shell=sh disable=SC2154 # Variables are set by test-vms.
# The part of test-vms that upgrades from an earlier package.

# Upgrades the running cluster node by node.
test_package_upgrade() {
    before=$(containers)
    for number in 1 2 3; do
        install_package "$deb" $number
        await "vm-$number is Ready after the upgrade" is_healthy $number
        await "the examples run" is_serving
    done
    expect "the upgrade restarted no container" test "$before" = "$(containers)"
    await "PostgreSQL runs" sql CHECKPOINT
}
