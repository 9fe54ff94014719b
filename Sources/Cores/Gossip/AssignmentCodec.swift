package import Base

/// The rows of the assignment table.
extension GossipCodec {
    /// No text or list of an entry can be longer than the entry, whose own bound the table
    /// keeps; a tighter bound here would let a row pass the table and fail at every peer.
    private static let textBytesMax = GossipLimits.entryBytesMax
    private static let listMax = GossipLimits.entryBytesMax

    package static func encode(_ entry: AssignmentEntry) -> [UInt8] {
        var writer = ByteWriter(capacity: 128)
        write(entry, to: &writer)
        return writer.bytes
    }

    package static func encodedSize(_ entry: AssignmentEntry) -> Int { encode(entry).count }

    package static func decodeEntry(_ bytes: [UInt8]) throws(DecodeError) -> AssignmentEntry {
        var reader = ByteReader(bytes)
        let entry = try readEntry(&reader)
        try reader.expectEnd()
        return entry
    }

    static func write(_ entry: AssignmentEntry, to writer: inout ByteWriter) {
        writer.writeByte(entry.key.kind.rawValue)
        writer.writeString(entry.key.namespace)
        writer.writeString(entry.key.name)
        writer.writeVarint(entry.revision)
        switch entry.value {
        case .tombstone:
            writer.writeByte(0)
        case .pod(let pod):
            writer.writeByte(1)
            write(pod, to: &writer)
        case .service(let service):
            writer.writeByte(2)
            write(service, to: &writer)
        }
    }

    static func readEntry(_ reader: inout ByteReader) throws(DecodeError) -> AssignmentEntry {
        let start = reader.offset
        guard let kind = AssignmentKey.Kind(rawValue: try reader.readByte()) else {
            throw DecodeError(expected: "a kind of assignment", offset: start)
        }
        let namespace = try reader.readString(atMost: textBytesMax)
        let name = try reader.readString(atMost: textBytesMax)
        let key = AssignmentKey(kind: kind, namespace: namespace, name: name)
        let revision = try reader.readVarint()
        let valueOffset = reader.offset
        let value: AssignmentValue
        switch (try reader.readByte(), kind) {
        case (0, _): value = .tombstone
        case (1, .pod): value = .pod(try readPod(&reader))
        case (2, .service): value = .service(try readService(&reader))
        default: throw DecodeError(expected: "a value of the key's kind", offset: valueOffset)
        }
        return AssignmentEntry(key: key, revision: revision, value: value)
    }

    // MARK: Pods

    private static func write(_ pod: PodAssignment, to writer: inout ByteWriter) {
        writer.writeString(pod.uid)
        writer.writeString(pod.node.text)
        writer.writeByte(RowFlags.conditions(pod.isReady, pod.isTerminating).rawValue)
        writer.writeStrings(pod.addresses)
        writer.writeOptional(pod.hostname)
        writer.writeOptional(pod.subdomain)
        writer.writeStrings(pod.services)
        write(pod.ports, to: &writer)
    }

    private static func readPod(_ reader: inout ByteReader) throws(DecodeError) -> PodAssignment {
        let uid = try reader.readString(atMost: textBytesMax)
        let node = try reader.readMachineName()
        let flags = try reader.readFlags([.isReady, .isTerminating])
        let addresses = try reader.readStrings(atMost: listMax)
        let hostname = try reader.readOptional(atMost: textBytesMax)
        let subdomain = try reader.readOptional(atMost: textBytesMax)
        let services = try reader.readStrings(atMost: listMax)
        return PodAssignment(
            uid: uid, node: node, addresses: addresses, hostname: hostname,
            subdomain: subdomain, isReady: flags.contains(.isReady),
            isTerminating: flags.contains(.isTerminating), services: services,
            ports: try readPorts(&reader))
    }

    private static func write(_ ports: [AssignmentPort], to writer: inout ByteWriter) {
        writer.writeCount(ports.count)
        for port in ports {
            writer.writeString(port.name)
            writer.writeInteger(port.number)
            writer.writeByte(port.protocol.rawValue)
        }
    }

    private static func readPorts(
        _ reader: inout ByteReader
    ) throws(DecodeError) -> [AssignmentPort] {
        var ports: [AssignmentPort] = []
        for _ in 0..<(try reader.readCount(atMost: listMax)) {
            ports.append(
                AssignmentPort(
                    name: try reader.readString(atMost: textBytesMax),
                    number: try reader.readInteger(),
                    protocol: try readProtocol(&reader)))
        }
        return ports
    }

    private static func readProtocol(
        _ reader: inout ByteReader
    ) throws(DecodeError) -> AssignmentProtocol {
        let start = reader.offset
        guard let value = AssignmentProtocol(rawValue: try reader.readByte()) else {
            throw DecodeError(expected: "a transport protocol", offset: start)
        }
        return value
    }

    // MARK: Services

    private static func write(_ service: ServiceAssignment, to writer: inout ByteWriter) {
        let external = service.externalAddresses
        var flags: RowFlags = []
        if service.publishNotReadyAddresses { flags.insert(.publishesNotReady) }
        if service.clientIPAffinitySeconds != nil { flags.insert(.hasAffinity) }
        if external != ServiceAssignment.ExternalAddresses() { flags.insert(.hasExternal) }
        if service.keepsInternalTraffic { flags.insert(.keepsInternal) }
        if service.keepsExternalTraffic { flags.insert(.keepsExternal) }
        if service.distribution != .even { flags.insert(.hasDistribution) }
        if !service.isProxied { flags.insert(.isNotProxied) }
        if service.healthCheckPort > 0 { flags.insert(.hasHealthCheck) }
        writer.writeByte(flags.rawValue)
        writer.writeOptional(service.clusterIP)
        writer.writeOptional(service.externalName)
        if let seconds = service.clientIPAffinitySeconds { writer.writeInteger(seconds) }
        if flags.contains(.hasExternal) {
            writer.writeStrings(external.fixed)
            writer.writeStrings(external.balanced)
            writer.writeStrings(external.sourceRanges)
        }
        if flags.contains(.hasDistribution) { writer.writeByte(service.distribution.rawValue) }
        if flags.contains(.hasHealthCheck) { writer.writeInteger(service.healthCheckPort) }
        writer.writeCount(service.ports.count)
        for port in service.ports { write(port, to: &writer) }
        writer.writeCount(service.manualEndpoints.count)
        var ports: [AssignmentPort] = []
        for endpoint in service.manualEndpoints {
            write(endpoint, after: ports, to: &writer)
            ports = endpoint.ports
        }
    }

    private static func write(_ port: ServiceAssignment.Port, to writer: inout ByteWriter) {
        writer.writeString(port.name)
        writer.writeInteger(port.port)
        writer.writeByte(port.protocol.rawValue)
        switch port.targetPort {
        case .number(let number):
            writer.writeBool(false)
            writer.writeInteger(number)
        case .name(let name):
            writer.writeBool(true)
            writer.writeString(name)
        }
        writer.writeInteger(port.nodePort)
    }

    /// Few Services have endpoints written by hand, but some have very many in their row: most
    /// take five bytes. Ports that are those of the endpoint before are left out.
    private static func write(
        _ endpoint: ServiceAssignment.ManualEndpoint, after ports: [AssignmentPort],
        to writer: inout ByteWriter
    ) {
        let address = IPv4Address(endpoint.address)
        var flags = RowFlags.conditions(endpoint.isReady, endpoint.isTerminating)
        if address != nil { flags.insert(.hasNumber) }
        if endpoint.hostname != nil { flags.insert(.hasHostname) }
        if endpoint.node != nil { flags.insert(.hasNode) }
        if endpoint.hints != ServiceAssignment.Hints() { flags.insert(.hasHints) }
        if endpoint.ports != ports { flags.insert(.hasPorts) }
        writer.writeByte(flags.rawValue)
        if let address {
            writer.writeInteger(address.number)
        } else {
            writer.writeString(endpoint.address)
        }
        if let hostname = endpoint.hostname { writer.writeString(hostname) }
        if let node = endpoint.node { writer.writeString(node.text) }
        if flags.contains(.hasHints) {
            writer.writeStrings(endpoint.hints.nodes)
            writer.writeStrings(endpoint.hints.zones)
        }
        if flags.contains(.hasPorts) { write(endpoint.ports, to: &writer) }
    }

    private static func readService(
        _ reader: inout ByteReader
    ) throws(DecodeError) -> ServiceAssignment {
        let flags = try reader.readFlags(.ofServices)
        var service = ServiceAssignment(
            clusterIP: try reader.readOptional(atMost: textBytesMax),
            publishNotReadyAddresses: flags.contains(.publishesNotReady),
            externalName: try reader.readOptional(atMost: textBytesMax),
            keepsInternalTraffic: flags.contains(.keepsInternal),
            keepsExternalTraffic: flags.contains(.keepsExternal),
            isProxied: !flags.contains(.isNotProxied))
        if flags.contains(.hasAffinity) {
            service.clientIPAffinitySeconds = try reader.readInteger()
        }
        if flags.contains(.hasExternal) {
            service.externalAddresses = ServiceAssignment.ExternalAddresses(
                fixed: try reader.readStrings(atMost: listMax),
                balanced: try reader.readStrings(atMost: listMax),
                sourceRanges: try reader.readStrings(atMost: listMax))
        }
        if flags.contains(.hasDistribution) {
            let start = reader.offset
            guard let value = ServiceAssignment.Distribution(rawValue: try reader.readByte())
            else { throw DecodeError(expected: "a traffic distribution", offset: start) }
            service.distribution = value
        }
        if flags.contains(.hasHealthCheck) { service.healthCheckPort = try reader.readInteger() }
        for _ in 0..<(try reader.readCount(atMost: listMax)) {
            service.ports.append(try readServicePort(&reader))
        }
        for _ in 0..<(try reader.readCount(atMost: listMax)) {
            let ports = service.manualEndpoints.last?.ports ?? []
            service.manualEndpoints.append(try readManualEndpoint(&reader, after: ports))
        }
        return service
    }

    private static func readServicePort(
        _ reader: inout ByteReader
    ) throws(DecodeError) -> ServiceAssignment.Port {
        let name = try reader.readString(atMost: textBytesMax)
        let number: UInt16 = try reader.readInteger()
        let transport = try readProtocol(&reader)
        let isNamed = try reader.readBool()
        let target: ServiceAssignment.TargetPort =
            isNamed
            ? .name(try reader.readString(atMost: textBytesMax))
            : .number(try reader.readInteger())
        return ServiceAssignment.Port(
            name: name, port: number, targetPort: target, protocol: transport,
            nodePort: try reader.readInteger())
    }

    private static func readManualEndpoint(
        _ reader: inout ByteReader, after ports: [AssignmentPort]
    ) throws(DecodeError) -> ServiceAssignment.ManualEndpoint {
        let flags = try reader.readFlags(.ofEndpoints)
        let address =
            flags.contains(.hasNumber)
            ? IPv4Address(number: try reader.readInteger()).description
            : try reader.readString(atMost: textBytesMax)
        var endpoint = ServiceAssignment.ManualEndpoint(
            address: address, isReady: flags.contains(.isReady),
            isTerminating: flags.contains(.isTerminating), ports: ports)
        if flags.contains(.hasHostname) {
            endpoint.hostname = try reader.readString(atMost: textBytesMax)
        }
        if flags.contains(.hasNode) { endpoint.node = try reader.readMachineName() }
        if flags.contains(.hasHints) {
            endpoint.hints = ServiceAssignment.Hints(
                nodes: try reader.readStrings(atMost: listMax),
                zones: try reader.readStrings(atMost: listMax))
        }
        if flags.contains(.hasPorts) { endpoint.ports = try readPorts(&reader) }
        return endpoint
    }
}

/// What is or is not so of a row, in one byte, so that what is not set takes no room.
private struct RowFlags: OptionSet {
    let rawValue: UInt8

    // Pods and endpoints written by hand.
    static let isReady = RowFlags(rawValue: 1)
    static let isTerminating = RowFlags(rawValue: 2)
    static let hasNode = RowFlags(rawValue: 4)
    static let hasHostname = RowFlags(rawValue: 8)
    static let hasPorts = RowFlags(rawValue: 16)
    static let hasNumber = RowFlags(rawValue: 32)
    static let hasHints = RowFlags(rawValue: 64)
    static let ofEndpoints = RowFlags(rawValue: 127)

    // Services.
    static let publishesNotReady = RowFlags(rawValue: 1)
    static let hasAffinity = RowFlags(rawValue: 2)
    static let hasExternal = RowFlags(rawValue: 4)
    static let keepsInternal = RowFlags(rawValue: 8)
    static let keepsExternal = RowFlags(rawValue: 16)
    static let hasDistribution = RowFlags(rawValue: 32)
    static let isNotProxied = RowFlags(rawValue: 64)
    static let hasHealthCheck = RowFlags(rawValue: 128)
    static let ofServices = RowFlags(rawValue: 255)

    static func conditions(_ isReady: Bool, _ isTerminating: Bool) -> RowFlags {
        var flags: RowFlags = []
        if isReady { flags.insert(.isReady) }
        if isTerminating { flags.insert(.isTerminating) }
        return flags
    }
}

extension ByteWriter {
    mutating func writeOptional(_ text: String?) {
        writeBool(text != nil)
        if let text { writeString(text) }
    }

    fileprivate mutating func writeStrings(_ texts: [String]) {
        writeCount(texts.count)
        for text in texts { writeString(text) }
    }
}

extension ByteReader {
    mutating func readOptional(atMost limit: Int) throws(DecodeError) -> String? {
        try readBool() ? try readString(atMost: limit) : nil
    }

    /// Texts whose number and lengths are bounded alike.
    fileprivate mutating func readStrings(atMost limit: Int) throws(DecodeError) -> [String] {
        var texts: [String] = []
        for _ in 0..<(try readCount(atMost: limit)) { texts.append(try readString(atMost: limit)) }
        return texts
    }

    fileprivate mutating func readFlags(_ known: RowFlags) throws(DecodeError) -> RowFlags {
        let start = offset
        let flags = RowFlags(rawValue: try readByte())
        guard flags.isSubset(of: known) else {
            throw DecodeError(expected: "known flags", offset: start)
        }
        return flags
    }

    mutating func readMachineName() throws(DecodeError) -> MachineName {
        let start = offset
        guard let name = MachineName(try readString(atMost: 253)) else {
            throw DecodeError(expected: "a machine name", offset: start)
        }
        return name
    }
}
