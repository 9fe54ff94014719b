// Usage: client-go NAMESPACE SERVER-PID
//
// Repeats common API calls for a while each, and prints a JSON object of the milliseconds that one
// costs. Raw calls count the server's CPU time, and typed ones this client's too.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"
)

const (
	plain    = "application/json"
	protobuf = "application/vnd.kubernetes.protobuf"
	metadata = protobuf + ";g=meta.k8s.io;v=v1;as=PartialObjectMetadataList"
	table    = plain + ";g=meta.k8s.io;v=v1;as=Table"
	groups   = plain + ";g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// cpu returns the milliseconds that the processes have run (proc_pid_stat(5)).
func cpu(pids ...string) (sum float64) {
	for _, pid := range pids {
		_, rest, _ := strings.Cut(string(must(os.ReadFile("/proc/"+pid+"/stat"))), ") ")
		for _, ticks := range strings.Fields(rest)[11:13] {
			sum += 10 * must(strconv.ParseFloat(ticks, 64))
		}
	}
	return sum
}

func cost(call func(), pids ...string) float64 {
	call()
	before, count := cpu(pids...), 0.0
	for start := time.Now(); time.Since(start) < 1500*time.Millisecond; count++ {
		call()
	}
	return (cpu(pids...) - before) / count
}

func rawCalls(config *rest.Config, namespace string) map[string]func() {
	client := must(rest.HTTPClientFor(config))
	send := func(method, path, body string, headers ...string) func() {
		return func() {
			request := must(http.NewRequest(method, config.Host+path, strings.NewReader(body)))
			request.Header.Set("Accept-Encoding", "identity")
			request.Header.Set("Content-Type", plain)
			for i := 0; i < len(headers); i += 2 {
				request.Header.Set(headers[i], headers[i+1])
			}
			response := must(client.Do(request))
			defer response.Body.Close()
			must(io.Copy(io.Discard, response.Body))
			if response.StatusCode >= 300 {
				log.Fatal(method, " ", path, ": ", response.Status)
			}
		}
	}
	get := func(path, accept string, headers ...string) func() {
		return send("GET", path, "", append(headers, "Accept", accept)...)
	}
	base, gzip, count := "/api/v1/namespaces/"+namespace, []string{"Accept-Encoding", "gzip"}, 0
	configMap := func() string {
		count++
		return fmt.Sprintf(`{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"written"},`+
			`"data":{"count":"%d"}}`, count)
	}
	return map[string]func(){
		"get a Pod":                    get(base+"/pods/idle-0", plain),
		"get a Pod, protobuf":          get(base+"/pods/idle-0", protobuf),
		"list Pods":                    get(base+"/pods", plain),
		"list Pods, gzip":              get(base+"/pods", plain, gzip...),
		"list Pods, protobuf":          get(base+"/pods", protobuf),
		"list Pods, metadata":          get(base+"/pods", metadata),
		"list Pods, Table":             get(base+"/pods", table),
		"list Helm's Secrets, gzip":    get(base+"/secrets", plain, gzip...),
		"OpenAPI v3":                   get("/openapi/v3/api/v1", plain, gzip...),
		"discovery":                    get("/apis", groups),
		"a new TLS connection and GET": get("/version", plain, "Connection", "close"),
		"apply a ConfigMap": func() {
			send("PATCH", base+"/configmaps/written?fieldManager=bench", configMap(),
				"Content-Type", "application/apply-patch+yaml")()
		},
		"create and delete a ConfigMap": func() {
			send("POST", base+"/configmaps", strings.Replace(configMap(), "written", "brief", 1))()
			send("DELETE", base+"/configmaps/brief", "")()
		},
	}
}

// typedCalls asks as client-go's generated clients do: for protobuf first, and with gzip.
func typedCalls(config *rest.Config, namespace string) map[string]func() {
	config.APIPath, config.GroupVersion, config.QPS = "/api", &corev1.SchemeGroupVersion, -1
	config.NegotiatedSerializer = scheme.Codecs.WithoutConversion()
	config.AcceptContentTypes = protobuf + "," + plain
	client := must(rest.RESTClientFor(config))
	list := func(resource string) func() {
		return func() {
			request := client.Get().Namespace(namespace).Resource(resource)
			must(request.Do(context.Background()).Get())
		}
	}
	return map[string]func(){
		"list Pods":           list("pods"),
		"list Helm's Secrets": list("secrets"),
		"start a Pod informer": func() {
			source := cache.NewListWatchFromClient(client, "pods", namespace, fields.Everything())
			informer := cache.NewSharedInformer(source, &corev1.Pod{}, 0)
			stop := make(chan struct{})
			defer close(stop)
			go informer.Run(stop)
			for !informer.HasSynced() {
				time.Sleep(time.Millisecond)
			}
		},
	}
}

func main() {
	config := must(clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG")))
	namespace, server, costs := os.Args[1], os.Args[2], map[string]float64{}
	for name, call := range rawCalls(config, namespace) {
		costs["server's CPU: "+name] = cost(call, server)
	}
	for name, call := range typedCalls(config, namespace) {
		costs["client-go's and server's CPU: "+name] = cost(call, server, "self")
	}
	fmt.Println(string(must(json.Marshal(costs))))
}
