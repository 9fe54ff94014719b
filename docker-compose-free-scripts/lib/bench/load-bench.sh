# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The benchmarks of many Pods, Services and CRDs on one node. Sourced by bench, after
# ingress-bench.sh.

bench_burst() {
    fresh_cluster 1 ""
    for _ in $(seq "$runs"); do
        start=$(now)
        seq --format '{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "burst-%.0f"},
            "spec": {"containers": [{"name": "c", "image": "busybox", "args": ["sleep", "900"]}],
            "terminationGracePeriodSeconds": 1}}' 40 | kubectl create --filename - >/dev/null
        # awk would wait for kubectl, which notices a closed pipe only at its next line.
        { kubectl get pods --watch --no-headers --request-timeout 60s 2>/dev/null & } |
            awk -W interactive '$3 == "Running" && !seen[$1]++ && ++count == 40 {exit}'
        since "$start"
        kubectl delete pods --all >/dev/null
        sleep 2
    done | summary burst s
    "$scripts/down" >/dev/null
}

# make_services FIRST LAST: each with two endpoints that nothing connects to.
make_services() {
    seq "$1" "$2" | awk -v format="$(tr -d '\n' <<'END'
{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "s%d"},
"spec": {"ports": [{"port": 80}]}}
{"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
"metadata": {"name": "s%d", "labels": {"kubernetes.io/service-name": "s%d"}},
"ports": [{"port": 80}], "endpoints": [{"addresses": ["198.18.%s"]}, {"addresses": ["198.19.%s"]}]}
END
    )" '{end = int($1 / 256) "." $1 % 256; printf format, $1, $1, $1, end, end}' |
        kubectl create --validate=false --filename - >/dev/null
}

bench_endpoints() {
    fresh_cluster 1 ""
    kubectl run bench --image busybox -- httpd -f -p 8080 >/dev/null
    kubectl wait --for condition=Ready pod/bench >/dev/null
    kubectl create service clusterip bench --tcp 80:8080 >/dev/null
    address=$(kubectl get service bench --output 'jsonpath={.spec.clusterIP}')
    kubectl create clusterrolebinding bench --clusterrole edit --serviceaccount default:default \
        >/dev/null
    kubectl config view --raw --output 'jsonpath={.clusters[0].cluster.certificate-authority-data}' |
        base64 --decode >"$state/ca.crt"
    made=0
    for count in 100 10000; do
        make_services $((made + 1)) "$count"
        made=$count
        sleep 5
        TOKEN=$(kubectl create token default) nsenter --target "$(pid_of machine-1)" --net \
            python3 "$scripts/lib/bench/endpoint_delay.py" "$(address_of machine-1)" \
            "$state/ca.crt" "$address" "$runs" |
            summary "$count" "ms, from a Pod's label to traffic" | tee "$state/delay-$count"
    done
    awk '{m[NR] = $5} END {printf "ratio     %.2f\n", m[2] / m[1]}' "$state"/delay-*
    "$scripts/down" >/dev/null
}

# settled_memory NAME: prints the daemon's resident memory after a quiet while.
settled_memory() {
    sleep 20
    awk -v name="$1" '/VmRSS/ {printf "%-9s %.1f MB\n", name, $2 * 1.024 / 1000}' \
        "/proc/$(daemon_of machine-1)/status"
}

# bench_crds DIRECTORY
bench_crds() {
    [ -d "$1" ] || fail "crds needs a directory with the manifests of CRDs"
    fresh_cluster 1 ""
    settled_memory idle
    kubectl apply --server-side --filename "$1" >/dev/null
    kubectl wait --for condition=Established crd --all >/dev/null
    kubectl get --raw /openapi/v2 >/dev/null
    # shellcheck disable=SC2016 # A variable of the template.
    kubectl get crd --output go-template='{{range $crd := .items}}{{range .spec.versions}}
        {{- if .storage}}{{$crd.metadata.name}} {{$crd.spec.group}}/{{.name}} {{$crd.spec.names.kind}}
        {{end}}{{end}}{{end}}' | while read -r name version kind; do
        [ -n "$name" ] || continue
        # Most schemas reject this object, after they have validated it.
        printf 'apiVersion: %s\nkind: %s\nmetadata: {name: a}\nspec: {}\n' "$version" "$kind" |
            kubectl create --filename - >/dev/null 2>&1 || :
        kubectl get "$name" >/dev/null 2>&1
    done
    settled_memory "$(kubectl get crd --output name | wc --lines) CRDs"
    kubectl delete crd --all >/dev/null
    settled_memory removed | tee "$state/memory"
    kill "$(daemon_of machine-1)"
    settled_memory restarted | tee --append "$state/memory"
    awk '{m[NR] = $2} END {printf "ratio     %.2f\n", m[1] / m[2]}' "$state/memory"
    "$scripts/down" >/dev/null
}
