# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# SeaweedFS, the S3 server of the end-to-end test of backups. Sourced after common.sh and cache.sh.

seaweed_version=4.18
weed=$cache/seaweedfs/$seaweed_version/weed

# make_seaweed: installs conda-forge's build as $weed, unless that is there.
make_seaweed() {
    [ ! -x "$weed" ] || return 0
    say "fetching SeaweedFS $seaweed_version"
    conda_program "seaweedfs=$seaweed_version=hfc2019e_0" "${weed%/weed}" weed
}
