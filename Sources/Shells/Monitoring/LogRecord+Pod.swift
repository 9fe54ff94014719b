import Diagnosis
import Kubelet
import Objects
package import PodLogs
package import Store
import StoreViews

extension LogRecord {
    /// Nil unless the API still has the Pod, or the mirror of a static one.
    package init?(of name: LogDirectoryName, in snapshot: Snapshot) {
        let key: ObjectKey = ObjectKey(.pods, namespace: name.namespace, name: name.pod)
        guard let pod = snapshot[key]?.parseObject().map(Pod.init),
            pod.uid == name.uid || pod.mirroredUID == name.uid
        else { return nil }
        self.init(
            namespaceUID: LogQuery(namespace: name.namespace, in: snapshot).namespaceUID
                .flatMap { $0.isEmpty ? nil : $0 }, labels: pod.metadata.labels,
            workloads: pod.workloads.map(\.workloadName))
    }
}
