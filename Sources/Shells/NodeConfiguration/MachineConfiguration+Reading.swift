import Base
package import JSON
import Objects
import OutboundHTTP
import Raft

extension MachineConfiguration {
    /// Reads and checks a configuration file.
    package init(contentsOf file: String) throws(ConfigurationError) {
        try self.init(ConfigurationReader(contentsOf: file, over: Self.defaults(for: file)))
    }

    /// Reads and checks the text of a configuration; `file` is only named in errors.
    package init(
        yaml text: String, file: String, over defaults: JSON = [:]
    ) throws(ConfigurationError) {
        try self.init(ConfigurationReader(bytes: Array(text.utf8), file: file, over: defaults))
    }

    private init(_ reader: ConfigurationReader) throws(ConfigurationError) {
        let nameText = try reader.required("name")
        guard let name = MachineName(nameText) else {
            try reader.check(
                "name", false,
                "must be a DNS name: lower-case letters, digits, \"-\" and \".\"")
            throw ConfigurationError(file: reader.file, line: nil, column: nil, message: "bad name")
        }
        self.name = name
        address = try reader.required("address")
        try reader.check("address", IPv4Address(address) != nil, "must be an IPv4 address")
        try reader.check(
            "address", address != "0.0.0.0", "must be one at which other nodes can reach this node")
        dataDirectory = try reader.string("dataDirectory", or: dataDirectory)
        logLevel = try reader.string("logLevel", or: logLevel)
        try reader.check(
            "logLevel", ["error", "warning", "info", "debug"].contains(logLevel),
            "must be error, warning, info or debug")
        niceness = try reader.integer("niceness", or: niceness, in: -20...19)
        try readFailureDetection(reader)
        try readSections(reader)
        try reader.finish()
        retiredFields = reader.retiredFields
    }

    /// The profile sets defaults; the fields of the sections still override them.
    private mutating func readFailureDetection(
        _ reader: ConfigurationReader
    ) throws(ConfigurationError) {
        let profile = try reader.string("failureDetection", or: "fast")
        try reader.check(
            "failureDetection", ["fast", "patient"].contains(profile), "must be fast or patient")
        guard profile == "patient" else { return }
        mesh.probeIntervalMilliseconds = 1_000
        mesh.probeTimeoutMilliseconds = 500
        mesh.suspicionMilliseconds = 5_000
        raft.heartbeatIntervalMilliseconds = 250
        raft.electionTimeoutMilliseconds = 2_500
        fencing.marginMilliseconds = 3_000
    }

    private mutating func readSections(
        _ reader: ConfigurationReader
    ) throws(ConfigurationError) {
        let ports = 1...65_535
        try reader.section("api") { section throws(ConfigurationError) in
            api.port = try section.integer("port", or: api.port, in: ports)
            api.virtualAddress = try section.string("virtualAddress", or: api.virtualAddress)
            try section.check(
                "virtualAddress",
                IPv4Address(api.virtualAddress) != nil && api.virtualAddress != address,
                "must be an IPv4 address that no node uses")
            try readTLSSANs(section)
        }
        try reader.section("mesh") { section throws(ConfigurationError) in
            mesh.port = try section.integer("port", or: mesh.port, in: ports)
            mesh.probeIntervalMilliseconds = try section.integer(
                "probeIntervalMilliseconds", or: mesh.probeIntervalMilliseconds, in: 20...60_000)
            mesh.probeTimeoutMilliseconds = try section.integer(
                "probeTimeoutMilliseconds", or: mesh.probeTimeoutMilliseconds, in: 10...30_000)
            mesh.suspicionMilliseconds = try section.integer(
                "suspicionMilliseconds", or: mesh.suspicionMilliseconds, in: 100...600_000)
        }
        try readNode(reader)
        try readRaft(reader)
        try readDNS(reader)
        try reader.section("containerRuntime") { section throws(ConfigurationError) in
            containerRuntime.endpoint = try section.string(
                "endpoint", or: containerRuntime.endpoint)
        }
        try readNetwork(reader)
        try reader.section("kubelet") { section throws(ConfigurationError) in
            kubelet.podDirectory = try section.string("podDirectory", or: kubelet.podDirectory)
            kubelet.logDirectory = try section.string("logDirectory", or: kubelet.logDirectory)
            kubelet.maxPods = try section.integer("maxPods", or: kubelet.maxPods, in: 1...10_000)
            kubelet.acceptPresentImages = try section.bool(
                "acceptPresentImages", or: kubelet.acceptPresentImages)
            kubelet.startWithoutQuorum = try section.bool(
                "startWithoutQuorum", or: kubelet.startWithoutQuorum)
            try readPodLimits(section)
            try readStaticPods(section)
        }
        try reader.section("control") { section throws(ConfigurationError) in
            let seconds = try section.integer("defaultTolerationSeconds", or: -1, in: 0...86_400)
            control.defaultTolerationSeconds = seconds < 0 ? nil : seconds
            control.terminatedPods = try section.integer(
                "terminatedPods", or: control.terminatedPods, in: 0...10_000_000)
            control.nodeMonitorGraceSeconds = try section.integer(
                "nodeMonitorGraceSeconds", or: control.nodeMonitorGraceSeconds, in: 0...3_600)
            control.isRespreadEnabled = try section.bool("respread")
            control.fencesWithOneVoter = try section.bool("fenceWithOneVoter")
            control.deniesExternalIPs = try section.bool("denyServiceExternalIPs")
        }
        try readFencing(reader)
        try readAudit(reader)
        try readBackup(reader)
        try readRestic(reader)
        try readLoadBalancer(reader)
        try readTraefik(reader)
        try reader.section("addons") { section throws(ConfigurationError) in
            addOns.directory = try section.path("directory", or: addOns.directory)
            addOns.isTraefikEnabled = try section.bool("traefik")
        }
        try reader.section("storage") { section throws(ConfigurationError) in
            storage.localDirectory = try section.path("localDirectory", or: storage.localDirectory)
        }
    }

    private mutating func readRaft(_ reader: ConfigurationReader) throws(ConfigurationError) {
        try reader.section("raft") { section throws(ConfigurationError) in
            raft.port = try section.integer("port", or: raft.port, in: 1...65_535)
            raft.voters = try section.integer("voters", or: raft.voters, in: 1...7)
            try section.check("voters", raft.voters % 2 == 1, "must be an odd number")
            raft.neverVote = try section.bool("neverVote", or: raft.neverVote)
            raft.heartbeatIntervalMilliseconds = try section.integer(
                "heartbeatIntervalMilliseconds", or: raft.heartbeatIntervalMilliseconds,
                in: 10...10_000)
            raft.electionTimeoutMilliseconds = try section.integer(
                "electionTimeoutMilliseconds", or: raft.electionTimeoutMilliseconds,
                in: 50...60_000)
            let isSteady = raft.heartbeatIntervalMilliseconds < raft.electionTimeoutMilliseconds
            try section.check(
                "heartbeatIntervalMilliseconds", isSteady,
                "must be less than raft.electionTimeoutMilliseconds")
            try section.check(
                "electionTimeoutMilliseconds", isSteady,
                "must be more than raft.heartbeatIntervalMilliseconds")
            let reads = try section.string("reads", or: raft.reads.rawValue)
            let modes = RaftReadMode.allCases.map(\.rawValue).joined(separator: " or ")
            try section.check("reads", RaftReadMode(rawValue: reads) != nil, "must be \(modes)")
            raft.reads = RaftReadMode(rawValue: reads) ?? raft.reads
            raft.clockDriftMaxPercent = try section.integer(
                "clockDriftMaxPercent", or: raft.clockDriftMaxPercent, in: 0...100)
        }
    }

    /// A lease has to outlast two elections and the first rounds of the new leader.
    private mutating func readFencing(
        _ reader: ConfigurationReader
    ) throws(ConfigurationError) {
        let least = raft.electionTimeoutMilliseconds * 8
        fencing.leaseMilliseconds = max(fencing.leaseMilliseconds, least)
        try reader.section("fencing") { section throws(ConfigurationError) in
            fencing.leaseMilliseconds = try section.integer(
                "leaseMilliseconds", or: fencing.leaseMilliseconds, in: 1...3_600_000)
            try section.check(
                "leaseMilliseconds", fencing.leaseMilliseconds >= least,
                "must be at least eight times raft.electionTimeoutMilliseconds")
            fencing.marginMilliseconds = try section.integer(
                "marginMilliseconds", or: fencing.marginMilliseconds, in: 200...600_000)
            fencing.watchdogDevice = try section.path("watchdogDevice", or: fencing.watchdogDevice)
        }
    }

    private mutating func readAudit(_ reader: ConfigurationReader) throws(ConfigurationError) {
        try reader.section("audit") { section throws(ConfigurationError) in
            audit.policyFile = try section.string("policyFile", or: audit.policyFile)
            audit.logPath = try section.string("logPath", or: audit.logPath)
            try section.check("logPath", !audit.logPath.isEmpty, "must name a file, or be -")
            audit.maxSizeMegabytes = try section.integer(
                "maxSizeMegabytes", or: audit.maxSizeMegabytes, in: 1...100_000)
            audit.maxBackups = try section.integer(
                "maxBackups", or: audit.maxBackups, in: 0...100_000)
            audit.maxAgeDays = try section.integer(
                "maxAgeDays", or: audit.maxAgeDays, in: 0...100_000)
        }
    }

    private mutating func readPodLimits(
        _ section: ConfigurationReader
    ) throws(ConfigurationError) {
        kubelet.parallelPulls = try section.integer(
            "parallelPulls", or: kubelet.parallelPulls, in: 1...100)
        kubelet.logMegabytes = try section.integer(
            "logMegabytes", or: kubelet.logMegabytes, in: 1...100_000)
        kubelet.logFiles = try section.integer("logFiles", or: kubelet.logFiles, in: 2...1_000)
        kubelet.keepLogsDays = try section.integer(
            "keepLogsDays", or: kubelet.keepLogsDays, in: 0...3_650)
        kubelet.keepLogsMegabytes = try section.integer(
            "keepLogsMegabytes", or: kubelet.keepLogsMegabytes, in: 0...100_000)
        kubelet.podProcesses = try section.integer(
            "podProcesses", or: kubelet.podProcesses, in: 0...4_194_304)
        kubelet.firstPodUser = try section.integer(
            "firstPodUser", or: kubelet.firstPodUser, in: 65_536...(1 << 31))
        kubelet.usersPerPod = try section.integer(
            "usersPerPod", or: kubelet.usersPerPod, in: 65_536...(1 << 30))
        kubelet.allowedUnsafeSysctls = try section.strings("allowedUnsafeSysctls")
        kubelet.warmImagesPercent = try section.integer(
            "warmImagesPercent", or: kubelet.warmImagesPercent, in: 0...80)
        kubelet.shareImages = try section.bool("shareImages", or: kubelet.shareImages)
        kubelet.keepPodsOnShutdown = try section.bool(
            "keepPodsOnShutdown", or: kubelet.keepPodsOnShutdown)
        let drain: Int = try section.integer("endpointDrainSeconds", or: -1, in: 0...300)
        kubelet.endpointDrainSeconds = drain < 0 ? nil : drain
        kubelet.shutdownGracePeriodSeconds = try section.integer(
            "shutdownGracePeriodSeconds", or: kubelet.shutdownGracePeriodSeconds, in: 0...3_600)
        let rest = kubelet.shutdownGracePeriodSeconds
        kubelet.shutdownGracePeriodCriticalPodsSeconds = try section.integer(
            "shutdownGracePeriodCriticalPodsSeconds",
            or: min(kubelet.shutdownGracePeriodCriticalPodsSeconds, rest / 3), in: 0...rest)
    }

    private mutating func readStaticPods(
        _ section: ConfigurationReader
    ) throws(ConfigurationError) {
        kubelet.staticPodDirectory = try section.string(
            "staticPodDirectory", or: kubelet.staticPodDirectory)
        kubelet.staticPodURL = try section.string("staticPodURL", or: kubelet.staticPodURL)
        try section.check(
            "staticPodURL",
            kubelet.staticPodURL.isEmpty || HTTPAction(url: kubelet.staticPodURL) != nil,
            "must begin with http:// or https:// and name a host")
        kubelet.staticPodPeriodSeconds = try section.integer(
            "staticPodPeriodSeconds", or: kubelet.staticPodPeriodSeconds, in: 1...3_600)
    }
}
