import Alerts
import ClusterSetup
import DaemonProcess
import Diagnosis
import Foundation
import HostSystem

/// The checks of the whole cluster, by the rules of `podmesh why` and of notifications.
extension Doctor {
    func addCluster(to report: inout DoctorReport) async {
        let health: Health
        do {
            let bytes: [UInt8] =
                try await AdministrationClient(configuration: configuration).get(
                    ClusterRoutes.healthPath)
            health = try JSONDecoder().decode(Health.self, from: Data(bytes))
        } catch {
            let problem: HostProblem = HostProblem(
                "cannot check the nodes and workloads: \(error)", fix: "see \"podmesh members\"",
                isError: false)
            return report.add([problem], to: "cluster")
        }
        // The other kinds have checks with more detail.
        let checks: [(Alert.Kind, String)] = [
            (.nodeDown, "cluster"), (.operationFailed, "cluster"), (.diskFilling, "disk"),
        ]
        for (kind, check) in checks {
            report.add(
                health.alerts.filter { $0.kind == kind }.map {
                    HostProblem($0.message, fix: $0.fix, isError: kind == .nodeDown)
                }, to: check)
        }
        var workloads: [HostProblem] = health.workloads.map { ailment in
            let state: String = ailment.isDown ? "down" : "not healthy"
            let arguments: String = "\(ailment.object) -n \(ailment.namespace)"
            return HostProblem(
                "\(ailment.namespace)/\(ailment.object) is \(state) "
                    + "(\(ailment.finding.cause?.rawValue ?? ""))",
                fix: "podmesh why \(arguments)", isError: ailment.isDown)
        }
        if health.moreWorkloads > 0 {
            workloads.append(
                HostProblem(
                    "\(health.moreWorkloads) more may not be healthy",
                    fix: "kubectl get pods --all-namespaces", isError: false))
        }
        report.add(workloads, to: "workloads")
        report.add(
            health.deliveryFailures.sorted(by: <).map {
                HostProblem(
                    "cannot notify \($0): \($1)", fix: "podmesh notify test \($0)", isError: false)
            }, to: "notify")
    }
}
