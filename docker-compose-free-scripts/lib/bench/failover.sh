# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The benchmarks that kill a machine. Sourced by bench.

# deploy_bench KIND [REPLICAS] [SECONDS]: six Pods with the label app=bench behind a Service, two on
# each of three machines. They have a default probe, and listen after so many seconds (0).
deploy_bench() {
    kubectl delete deployment,statefulset,service bench --ignore-not-found >/dev/null
    until [ -z "$(kubectl get pods --selector app=bench --output name)" ]; do sleep 0.1; done
    kubectl create --filename - >/dev/null <<MANIFESTS
apiVersion: apps/v1
kind: $1
metadata: {name: bench}
spec:
  replicas: ${2:-6}
  $([ "$1" = Deployment ] || echo "podManagementPolicy: Parallel")
  selector: {matchLabels: {app: bench}}
  template:
    metadata: {labels: {app: bench}}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: httpd
          image: busybox
          command: [sh, -c, "sleep ${3:-0}; exec httpd -f -p 80 -h /etc"]
          readinessProbe: {httpGet: {port: 80, path: /hostname}}
---
apiVersion: v1
kind: Service
metadata: {name: bench}
spec: {selector: {app: bench}, ports: [{port: 80}]}
MANIFESTS
    until [ "$(replicas_outside none)" -ge "${2:-6}" ]; do sleep 0.1; done
    sleep 1
}

replicas_outside() {
    kubectl --request-timeout 2s get pods --selector app=bench --output \
        'custom-columns=:status.conditions[?(@.type=="Ready")].status,:spec.nodeName' 2>/dev/null |
        awk -v gone="$1" '$1 == "True" && $2 != gone' | wc --lines
}

# time_replacement NAME [COUNT]: cuts its power, and prints the seconds until so many Pods (six) are
# Ready elsewhere.
time_replacement() {
    start=$(now)
    "$scripts/kill" "$1"
    until [ "$(replicas_outside "$1")" -ge "${2:-6}" ]; do sleep 0.02; done
    since "$start"
}

# time_service NAME: cuts its power while another machine sends a request every 20 ms for 3 s, and
# prints the seconds until the last one was sent that failed.
time_service() {
    url=http://$(kubectl get service bench --output 'jsonpath={.spec.clusterIP}')/hostname
    client=$(machines | grep --invert-match --line-regexp "$1" | shuf --head-count 1)
    start=$(now)
    "$scripts/kill" "$1" >/dev/null &
    # shellcheck disable=SC2016
    in_machine "$client" sh -c 'for _ in $(seq 150); do
        (sent=$(date +%s.%N); timeout 0.5 busybox wget -q -O /dev/null "$0" || echo "$sent") &
        sleep 0.02
    done; wait' "$url" 2>/dev/null |
        awk -v start="$start" '$1 - start > last {last = $1 - start} END {printf "%.3f\n", last}'
    wait
}

# leader [NODE-TO-ASK]
# shellcheck disable=SC2120 # Other files pass one.
leader() {
    in_machine "${1:-$(answering_member)}" podmesh members | awk '$4 == "leader" {print $1}'
}

taints() { kubectl get nodes --request-timeout 2s --output 'jsonpath={..taints}' 2>&1; }
wait_until_untainted() { until [ -z "$(taints)" ]; do sleep 0.1; done; }

# bench_failover failover|leader|stateful|service
bench_failover() {
    case $1 in stateful) limit=15 ;; service) limit= ;; *) limit=10 ;; esac
    for run in $(seq "$runs"); do
        if [ "$1" = stateful ]; then deploy_bench StatefulSet; else deploy_bench Deployment; fi
        victim=$(leader)
        case $1:$((run % 2)) in
        leader:* | stateful:0 | service:0) ;;
        *) victim=$(machines | grep --invert-match --line-regexp "$victim" | shuf --head-count 1) ;;
        esac
        if [ "$1" = service ]; then time_service "$victim"; else time_replacement "$victim"; fi
        "$scripts/start" "$victim" >/dev/null
        wait_until_untainted
    done | summary "$1" s "$limit"
    kubectl delete deployment,statefulset,service bench --ignore-not-found --wait=false >/dev/null
}

bench_sole() {
    for _ in $(seq "$runs"); do
        deploy_bench Deployment 1 1
        victim=$(kubectl get pods --selector app=bench --output 'jsonpath={..nodeName}')
        time_replacement "$victim" 1
        "$scripts/start" "$victim" >/dev/null
        wait_until_untainted
    done | summary sole s
    kubectl delete deployment,service bench --wait=false >/dev/null
}
