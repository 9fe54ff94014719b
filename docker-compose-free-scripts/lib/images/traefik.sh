# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The image of the Traefik add-on, for clusters without a registry. Sourced after common.sh and
# oci.sh.

# The version must be that of TraefikOptions. conda-forge's older patch release stands in for it.
traefik_version=3.7.9
traefik_package=traefik=3.7.1=h1266ff2_0

# make_traefik: packs conda-forge's build as $images/traefik.tar, unless that is there.
make_traefik() {
    [ ! -e "$images/traefik.tar" ] || ! grep --quiet --no-messages \
        "$traefik_package $traefik_version /tmp" "$images/traefik.source" || return 0
    has_conda || fail "Traefik comes from conda-forge, which needs micromamba and amd64"
    say "fetching $traefik_package (85 MiB)"
    tree=$images/tree
    remove_tree "$tree"
    conda_program "$traefik_package" "$tree/usr/local/bin"
    install --directory --mode 1777 "$tree/tmp"
    # Every node keeps the image twice, packed and unpacked.
    strip "$tree/usr/local/bin/traefik"
    # It needs no library, but as a position-independent program it needs the loader.
    (cd / && cp --parents --dereference lib64/ld-linux-x86-64.so.2 "$tree")
    pack_image "docker.io/library/traefik:v$traefik_version" "$tree" \
        '"Env": ["PATH=/usr/local/bin"], "Cmd": ["traefik"]'
    remove_tree "$tree"
    echo "$traefik_package $traefik_version /tmp" >"$images/traefik.source"
}
