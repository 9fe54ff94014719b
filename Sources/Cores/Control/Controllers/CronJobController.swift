import Base
import JSON
package import Objects

/// Makes Jobs when a schedule is due (`kube-controller-manager`'s cronjob controller).
///
/// A run that is due is made once: its Job is named for the minute. Of several runs that were
/// missed only the last is made up for. Without a time zone a schedule is in UTC.
package enum CronJobController: Controller {
    private static let component = "cronjob-controller"
    private static let scheduledAnnotation = "batch.kubernetes.io/cronjob-scheduled-timestamp"

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        switch change.key.resource {
        case .cronJobs: [change.key]
        case .jobs: state.controllers(of: change, .cronJobs)
        default: []
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let cron = state.record(key), !cron.isBeingDeleted else { return .nothing }
        var result = Reconciliation()
        let jobs = state.records(.jobs, controlledBy: cron.uid).map(CronRun.init)
        cleanUp(cron, jobs, in: state, &result)
        updateStatus(of: cron, jobs, &result)
        guard !(cron.parseSpec()["suspend"]?.bool ?? false) else { return result }
        let name = cron.parseSpec()["timeZone"]?.string ?? "UTC"
        guard let zone = context.configuration.zones[name] else {
            result.events.append(
                event(
                    cron, "UnknownTimeZone",
                    "invalid timeZone: \"\(name)\": unknown time zone \(name)", isWarning: true))
            return result
        }
        let schedule = cron.parseSpec()["schedule"]?.string ?? ""
        guard let times = CronTimes(schedule, in: zone) else {
            result.explanation = "its schedule cannot be read"
            return result
        }
        guard let next = times.next(after: context.wall) else {
            // Kubernetes' words for a day that no month has.
            result.events.append(
                event(
                    cron, "InvalidSchedule",
                    "invalid schedule: \(schedule) : time difference between two schedules is less "
                        + "than 1 second", isWarning: true))
            return result
        }
        start(cron, jobs, times, zone, in: state, context, &result)
        // A little later, since clocks and seconds are not one.
        result.requeue(after: next - context.wall + .milliseconds(50))
        return result
    }

    /// Whether more runs were missed than somebody would want (`mostRecentScheduleTime`).
    private static func hasMissedMany(
        _ times: CronTimes, since earliest: WallTime, _ context: ControlContext
    ) -> Bool {
        guard let first = times.next(after: earliest), let second = times.next(after: first)
        else { return false }
        let interval = second.seconds - first.seconds
        return (context.wall.seconds - first.seconds) / interval + 1 > 100
    }

    private static func start(
        _ cron: ObjectRecord, _ jobs: [CronRun], _ times: CronTimes, _ zone: ZoneRules,
        in state: ClusterState, _ context: ControlContext, _ result: inout Reconciliation
    ) {
        var earliest = cron.parseStatus()["lastScheduleTime"].time ?? cron.createdAt
        for job in jobs { earliest = max(earliest, job.scheduled ?? earliest) }
        let deadline = cron.parseSpec()["startingDeadlineSeconds"]?.integer
        if let deadline { earliest = max(earliest, context.wall + .seconds(-deadline)) }
        guard let due = times.latest(after: earliest, notAfter: context.wall) else { return }
        let name = "\(cron.key.name)-\(due.seconds / 60)"
        // There is one run in a minute, however often a schedule such as `@every 10s` is due.
        guard !jobs.contains(where: { $0.record.key.name == name }) else { return }
        if hasMissedMany(times, since: earliest, context) {
            result.events.append(
                event(
                    cron, "TooManyMissedTimes",
                    "too many missed start times. Set or decrease .spec.startingDeadlineSeconds or "
                        + "check clock skew", isWarning: true))
        }
        // One that is being deleted runs until its Pods are gone.
        let running = jobs.filter(\.isRunning)
        switch cron.parseSpec()["concurrencyPolicy"]?.string {
        case "Forbid" where !running.isEmpty:
            result.events.append(
                event(
                    cron, "JobAlreadyActive",
                    "Not starting job because prior execution is running and concurrency policy "
                        + "is Forbid"))
            return
        case "Replace":
            let older = running.map(\.record).filter {
                !$0.isBeingDeleted && !state.isDeletionUnderWay(uid: $0.uid)
            }
            for job in older {
                result.propose(
                    .delete(job.key, uid: job.uid, propagation: .background),
                    why: "a newer run takes its place",
                    event: event(cron, "SuccessfulDelete", "Deleted job \(job.key.name)"))
            }
            // The newer one is made when they are deleted, so that there are never two.
            guard older.isEmpty else { return }
        default: break
        }
        result.propose(
            .create(.jobs, job(of: cron, named: name, due, zone)), why: "its schedule is due",
            event: event(cron, "SuccessfulCreate", "Created job ", .name),
            failureEvent: event(cron, "FailedCreate", "Error creating job: ", .refusal))
    }

    private static func job(
        of cron: ObjectRecord, named name: String, _ due: WallTime, _ zone: ZoneRules
    ) -> JSON {
        let template = cron.parseSpec()["jobTemplate"] ?? [:]
        var metadata: JSON = [
            "name": .string(name), "namespace": .string(cron.key.namespace),
        ]
        for name in ["labels", "annotations"] {
            if let value = template["metadata"]?[name] { metadata[name] = value }
        }
        metadata[path: ["annotations", scheduledAnnotation]] = .string(
            due.rfc3339(offset: zone.period(at: due.seconds).offset))
        metadata["ownerReferences"] = [cron.controllerReference]
        return [
            "apiVersion": "batch/v1", "kind": "Job", "metadata": metadata,
            "spec": template["spec"] ?? [:],
        ]
    }

    /// Deletes the oldest Jobs that are over, beyond the limits of the history.
    private static func cleanUp(
        _ cron: ObjectRecord, _ jobs: [CronRun], in state: ClusterState,
        _ result: inout Reconciliation
    ) {
        for (name, limit, hasFailed) in [
            ("successfulJobsHistoryLimit", Int64(3), false), ("failedJobsHistoryLimit", 1, true),
        ] {
            let kept = Int(clamping: cron.parseSpec()[name]?.integer ?? limit)
            let over = jobs.filter {
                $0.isOver && $0.hasFailed == hasFailed && !$0.record.isBeingDeleted
                    && !state.isDeletionUnderWay(uid: $0.record.uid)
            }.sorted {
                ($0.record.createdAt, $0.record.key) < ($1.record.createdAt, $1.record.key)
            }
            for job in over.dropLast(min(kept, over.count)) {
                let name = job.record.key.name
                result.propose(
                    .delete(job.record.key, uid: job.record.uid, propagation: .background),
                    why: "more old Jobs than the history keeps",
                    event: event(cron, "SuccessfulDelete", "Deleted job \(name)"))
            }
        }
    }

    private static func updateStatus(
        of cron: ObjectRecord, _ jobs: [CronRun], _ result: inout Reconciliation
    ) {
        var status = cron.parseStatus()
        let known = Set(
            (status["active"]?.array ?? []).compactMap { $0["uid"]?.string })
        let active = jobs.filter(\.isRunning).sorted { $0.record.key < $1.record.key }
        tell(of: jobs, cron, known, &result)
        let references = active.map { job -> JSON in
            [
                "kind": "Job", "namespace": .string(job.record.key.namespace),
                "name": .string(job.record.key.name), "uid": .string(job.record.uid),
                "apiVersion": "batch/v1",
            ]
        }
        if Set(active.map(\.record.uid)) != known {
            status["active"] = references.isEmpty ? JSON?.none : .array(references)
        }
        func keepLatest(_ name: String, _ times: [WallTime]) {
            guard let last = times.max(), status[name].time.map({ $0 < last }) ?? true
            else { return }
            status[name] = .string(last.rfc3339)
        }
        keepLatest("lastScheduleTime", jobs.compactMap(\.scheduled))
        keepLatest("lastSuccessfulTime", jobs.compactMap(\.completed))
        result.proposeStatus(status, of: cron, why: "its Jobs changed")
    }

    /// Tells of runs that have ended, of those that somebody deleted, and of Jobs that are no runs.
    private static func tell(
        of jobs: [CronRun], _ cron: ObjectRecord, _ known: Set<String>,
        _ result: inout Reconciliation
    ) {
        for job in jobs {
            let name = job.record.key.name
            if job.isOver, known.contains(job.record.uid) {
                let condition = job.hasFailed ? "Failed" : "Complete"
                result.events.append(
                    event(
                        cron, "SawCompletedJob",
                        "Saw completed job: \(name), condition: \(condition)"))
            } else if !job.isOver, !job.isRunning {
                result.events.append(
                    event(
                        cron, "UnexpectedJob",
                        "Saw a job that the controller did not create or forgot: \(name)",
                        isWarning: true))
            }
        }
        // A run whose place a newer one takes is not missed.
        guard cron.parseSpec()["concurrencyPolicy"]?.string != "Replace" else { return }
        let present = Set(jobs.map(\.record.uid))
        for reference in cron.parseStatus()["active"]?.array ?? []
        where !present.contains(reference["uid"]?.string ?? "") {
            let name = reference["name"]?.string ?? ""
            result.events.append(event(cron, "MissingJob", "Active job went missing: \(name)"))
        }
    }

    private static func event(
        _ cron: ObjectRecord, _ reason: String, _ message: String,
        _ ending: EventDraft.Ending = .none, isWarning: Bool = false
    ) -> EventDraft {
        EventDraft(
            about: cron.key, uid: cron.uid, isWarning: isWarning, reason: reason,
            message: message, ending: ending, component: component)
    }

    /// One Job of a CronJob.
    private struct CronRun {
        let record: ObjectRecord
        let hasFailed: Bool
        let isOver: Bool
        /// Nil for a Job that somebody else made in its name, as `kubectl create job --from` does.
        let scheduled: WallTime?
        let completed: WallTime?

        var isRunning: Bool { !isOver && scheduled != nil }

        init(_ record: ObjectRecord) {
            self.record = record
            let document = record.parse()
            let conditions = (document["status"]?["conditions"]?.array ?? []).map(Condition.init)
            func holds(_ type: String) -> Bool {
                conditions.contains { $0.type == type && $0.isTrue }
            }
            hasFailed = holds("Failed")
            isOver = hasFailed || holds("Complete")
            scheduled = document["metadata"]?["annotations"]?[scheduledAnnotation].time
            completed = document["status"]?["completionTime"].time
        }
    }
}
