package import Diagnosis

/// The response to `/podmesh/v1/health`, which `podmesh doctor` and the dashboard show.
package struct Health: Sendable, Codable {
    package var alerts: [Alert] = []
    package var outages: [Outage] = []
    /// Why deliveries fail, by the receiver's name.
    package var deliveryFailures: [String: String] = [:]
    package var workloads: [Ailment] = []
    /// How many more may be unhealthy.
    package var moreWorkloads: Int = 0

    package init() {}
}
