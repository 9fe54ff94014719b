# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# Debian's docker-registry as a mirror of Docker Hub, on port 5000 of $network.1, with its files in
# $state/registry. Sourced after common.sh and runtime.sh.

registry_responds() {
    curl --silent --fail --noproxy '*' --max-time 2 "http://$network.1:5000/v2/" >/dev/null
}

start_registry() {
    ! registry_responds || return 0
    make_newer_runtime
    mkdir -p "$state/registry"
    cat >"$state/registry/config.yaml" <<END
version: 0.1
storage: {filesystem: {rootdirectory: "$state/registry/images"}}
http: {addr: "$network.1:5000"}
END
    OTEL_TRACES_EXPORTER=none setsid --fork "$runtime/usr/bin/docker-registry" serve \
        "$state/registry/config.yaml" </dev/null >>"$state/registry/log" 2>&1
    for _ in $(seq 300); do
        ! registry_responds || return 0
        sleep 0.1
    done
    fail "the registry did not start: $(tail -n 1 "$state/registry/log")"
}

stop_registry() {
    while pkill -KILL --full "/docker-registry serve $state/registry/config.yaml\$"; do
        sleep 0.05
    done
}

# push_image ARCHIVE NAME:TAG: an OCI archive, as Docker Hub's image of that name.
push_image() {
    command -v skopeo >/dev/null || fail "skopeo is missing: run $scripts/setup --all"
    NO_PROXY=$network.1 skopeo copy --quiet --preserve-digests --dest-tls-verify=false \
        "oci-archive:$1" "docker://$network.1:5000/library/$2"
}

# push_index NAME:TAG ARCHITECTURE…: makes a multi-platform image of those pushed as
# NAME:ARCHITECTURE.
push_index() {
    manifests=http://$network.1:5000/v2/library/${1%:*}/manifests
    tag=${1#*:} entries='' type=application/vnd.oci.image
    shift
    for variant in "$@"; do
        curl --silent --show-error --fail --noproxy '*' --header "Accept: $type.manifest.v1+json" \
            --output "$state/registry/manifest" "$manifests/$variant"
        entries=$entries${entries:+,}$(
            printf '{"mediaType": "%s", "digest": "sha256:%s", "size": %s,
                "platform": {"os": "linux", "architecture": "%s"}}' "$type.manifest.v1+json" \
                "$(sha256sum <"$state/registry/manifest" | cut -d ' ' -f 1)" \
                "$(stat --format %s "$state/registry/manifest")" "$variant"
        )
    done
    curl --silent --show-error --fail --noproxy '*' --request PUT "$manifests/$tag" \
        --header "Content-Type: $type.index.v1+json" --data "{\"schemaVersion\": 2,
            \"mediaType\": \"$type.index.v1+json\", \"manifests\": [$entries]}"
}

# Prints a node's registries.yaml.
mirror_settings() { say "mirrors: {docker.io: {endpoint: ['http://$network.1:5000']}}"; }
