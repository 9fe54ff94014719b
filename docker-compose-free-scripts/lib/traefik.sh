# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The image of the Traefik add-on, for clusters without a registry. Sourced after common.sh and
# oci.sh.

# The tag must be that of Traefik.image.
traefik_version=3.7.1
traefik_package=https://conda.anaconda.org/conda-forge/linux-64/traefik-$traefik_version-h1266ff2_0.conda
traefik_sha256=3b807f754028a8c3df7e3f3abc88c441b33dc6d85601ec14faaca91b106a448a

can_make_traefik() { [ "$(dpkg --print-architecture)" = amd64 ]; }

# make_traefik: packs conda-forge's build as $images/traefik.tar, unless that is there.
make_traefik() {
    [ ! -e "$images/traefik.tar" ] || ! grep --quiet --no-messages "$traefik_sha256" \
        "$images/traefik.source" || return 0
    can_make_traefik || fail "the Traefik image can be made only on amd64"
    say "fetching Traefik $traefik_version (85 MiB)"
    tree=$images/tree
    remove_tree "$tree"
    mkdir -p "$tree/usr/local"
    curl --fail --silent --show-error --location --retry 3 --connect-timeout 20 \
        --output "$tree/package" "$traefik_package" || fail "cannot download $traefik_package"
    echo "$traefik_sha256  $tree/package" | sha256sum --check --status ||
        fail "$traefik_package does not have the SHA-256 checksum $traefik_sha256"
    # A conda package is a zip file around two tar files.
    unzip -p "$tree/package" 'pkg-*' | tar --extract --zstd --directory "$tree/usr/local" bin/traefik
    rm "$tree/package"
    # Every node keeps the image twice, packed and unpacked.
    strip "$tree/usr/local/bin/traefik"
    # It needs no library, but as a position-independent program it needs the loader.
    (cd / && cp --parents --dereference lib64/ld-linux-x86-64.so.2 "$tree")
    pack_image "docker.io/library/traefik:v$traefik_version" "$tree" \
        '"Env": ["PATH=/usr/local/bin"], "Cmd": ["traefik"]'
    remove_tree "$tree"
    echo "$traefik_sha256" >"$images/traefik.source"
}
