# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The build cache, which all checkouts on a machine share. Sourced after common.sh.

cache=/var/cache/podmesh
[ "$(id -u)" = 0 ] || cache=${XDG_CACHE_HOME:-$HOME/.cache}/podmesh
cache=$(realpath --canonicalize-missing "${PODMESH_BUILD:-$cache}")
# SwiftPM builds this copy of the checkout: it compiles a file again when its path or time changes.
mirror=$cache/package
products=$mirror/.build/release

# renew DIRECTORY RECIPE: empties the directory unless it was filled by this recipe, which is any
# text that changes with its inputs.
renew() {
    [ "$(cat "$1/recipe" 2>/dev/null)" != "$2" ] || return 0
    rm -f "$1/recipe"
    remove_tree "$1"
    mkdir -p "$1"
    printf '%s\n' "$2" >"$1/recipe"
}

# link_cached NAME RECIPE: makes .build/NAME a link to such a directory of the cache.
link_cached() {
    renew "$cache/$1" "$2"
    mkdir -p "$root/.build"
    [ -L "$root/.build/$1" ] || remove_tree "$root/.build/$1"
    ln -sfn "$cache/$1" "$root/.build/$1"
}

# Removes every build product that cannot be trusted. Each step can be interrupted and repeated.
remove_stale_products() {
    renew "$mirror/.build" "$(swift --version 2>&1 && sed -n '/\.package(/p' "$root/Package.swift")"
    [ -d "$products" ] || return 0
    if [ -e "$cache/building" ]; then
        say "removing the output of an interrupted build"
        find "$products/" -type f -newer "$cache/building" -delete
        rm -f "$products.yaml"
    fi
    ! cmp --silent "$root/Package.swift" "$mirror/Package.swift" || return 0
    for target in "$mirror"/Sources/*/* "$mirror"/Tests/* "$mirror"/Tests/*/*Tests; do
        module=$(basename "$target" | tr - _)
        rm -rf "$products/$module.build" "$products/Modules/$module".*
    done
    rm -f "$products.yaml"
}

# Copies the files whose content differs, and prints the targets that they belong to. Tests read
# the documents and scripts too.
synchronize() {
    (cd "$root" && rsync --recursive --links --perms --checksum --delete --out-format %n \
        --ignore-missing-args --exclude __pycache__ Package.swift README.md Sources Tests .ci docs \
        cluster-configs docker-compose-free-scripts "$mirror") >"$cache/copied" ||
        fail "cannot copy the sources to $mirror; setup installs rsync"
    sed -En 's,/(Cores|Shells|Tools)/,/,
        s,^(deleting )?(Sources|Tests)/([^/]+)/.*\.swift$,\3,p' "$cache/copied"
}
