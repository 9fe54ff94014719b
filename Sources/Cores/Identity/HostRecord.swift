/// Where a node's identity was last used. A copy of the disk has the same keys as its original, so
/// while the original is off, only the machine around the disk tells them apart.
package struct HostRecord: Codable, Sendable, Equatable {
    /// The DMI UUID, or a board's serial number; empty if there is none.
    package var firmwareID: String
    package var macAddresses: [String]
    /// The node's address; empty if no interface has it.
    package var address: String
    package var bootID: String
    /// The address at which another machine was seen with this identity. It is remembered, or this
    /// one would take over at the other's next restart.
    package var rival: String?

    package init(firmwareID: String, macAddresses: [String], address: String, bootID: String) {
        (self.firmwareID, self.macAddresses) = (firmwareID, macAddresses)
        (self.address, self.bootID) = (address, bootID)
    }

    /// What shows `present` to be another machine; nil if it is this one. One change is not enough:
    /// addresses are reassigned, cards are replaced, and some boards draw a MAC address at boot.
    package func evidence(ofCopy present: HostRecord) -> [String]? {
        let changes: [String] =
            hardwareChanges(in: present) + (address == present.address ? [] : ["IP address"])
        return changes.count > 1 ? changes : nil
    }

    /// The record after a start on `present`. Changed hardware is not adopted, or a copy could pass
    /// by changing one thing at a time.
    package func updated(on present: HostRecord) -> HostRecord {
        var next: HostRecord = self
        next.bootID = present.bootID
        guard hardwareChanges(in: present).isEmpty else { return next }
        next.address = present.address
        if !present.firmwareID.isEmpty { next.firmwareID = present.firmwareID }
        if !present.macAddresses.isEmpty { next.macAddresses = present.macAddresses }
        return next
    }

    private func hardwareChanges(in present: HostRecord) -> [String] {
        var changes: [String] = []
        if !firmwareID.isEmpty, !present.firmwareID.isEmpty, firmwareID != present.firmwareID {
            changes.append("system UUID")
        }
        if !macAddresses.isEmpty, !present.macAddresses.isEmpty,
            Set(macAddresses).isDisjoint(with: present.macAddresses)
        {
            changes.append("MAC address")
        }
        return changes
    }
}
