package import Base
package import JSON

/// A view of `batch/v1` CronJob.
package struct CronJob: KubernetesObject {
    package static var resource: Resource { .cronJobs }
    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    /// Names the next run that daylight saving time skips, and the next that it repeats. Kubernetes
    /// runs the schedule in the same way, without a warning.
    package func clockChangeWarnings(in zones: TimeZones, at now: WallTime) -> [String] {
        guard let name = json["spec"]?["timeZone"]?.string, let zone = zones[name],
            let times = CronTimes(json["spec"]?["schedule"]?.string ?? "", in: zone)
        else { return [] }
        let runs: [(local: WallTime, isSkipped: Bool)] = times.irregularRuns(after: now)
        let effects: [String] = [true, false].compactMap { isSkipped in
            guard let run = runs.first(where: { $0.isSkipped == isSkipped }) else { return nil }
            let time: String = run.local.rfc3339
            return "the run at \(time.dropFirstBytes(11).prefix(5)) on \(time.prefix(10)) "
                + (isSkipped ? "is skipped" : "happens twice")
        }
        guard !effects.isEmpty else { return [] }
        return [
            "spec.schedule: when the clocks change in \(name), "
                + "\(effects.joined(separator: " and ")); choose another hour, or the time zone UTC"
        ]
    }
}
