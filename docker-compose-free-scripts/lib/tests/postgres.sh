# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The database of test-vms and test-upgrade. Sourced after common.sh, oci.sh and checks.sh.

# make_postgres: packs Debian's PostgreSQL and busybox as $images/postgres.tar, unless that exists.
make_postgres() {
    [ ! -e "$images/postgres.tar" ] || return 0
    for bin in /usr/lib/postgresql/*/bin; do :; done
    [ -x "$bin/initdb" ] || fail "PostgreSQL is missing: run $scripts/setup --all"
    tree=$images/tree
    remove_tree "$tree"
    mkdir -p "$tree/bin" "$tree/etc" "$tree/tmp" "$tree/usr/share/zoneinfo"
    chmod 1777 "$tree/tmp"
    busybox=$(command -v busybox)
    ldd "$bin/initdb" "$bin/postgres" "$busybox" | grep --only-matching '/[^ :]*' | sort --unique |
        xargs cp --parents --dereference --target-directory "$tree"
    cp --parents --recursive "${bin%/*}/lib/plpgsql.so" "${bin%/*}/lib/dict_snowball.so" \
        /usr/share/postgresql "$tree"
    for applet in sh cat chmod; do ln -s "$busybox" "$tree/bin/$applet"; done
    # initdb asks it for the system's locales.
    echo '#!/bin/sh' | install /dev/stdin "$tree/bin/locale"
    echo 'nobody:x:65534:65534:nobody:/:/bin/sh' >"$tree/etc/passwd"
    pack_image docker.io/library/postgres:debian "$tree" "\"Env\": [\"PATH=$bin:/bin\"]"
    remove_tree "$tree"
}

# sql STATEMENT: through the node at $database_address.
sql() {
    timeout 60 psql --host "$database_address" --port 30432 --username postgres --no-psqlrc \
        --quiet --tuples-only --no-align --command "$1"
}

# deploy_postgres NODE ADDRESS: with an empty table `rows`.
deploy_postgres() {
    database_address=$2
    kubectl cordon --selector "kubernetes.io/hostname!=$1"
    kubectl apply --filename "$scripts/lib/tests/postgres.yaml"
    await "PostgreSQL runs on $1" sql 'CREATE TABLE IF NOT EXISTS rows (id int PRIMARY KEY)'
    kubectl uncordon --selector "kubernetes.io/hostname!=$1"
}
