import Base
import ClusterSetup
import Daemon
import Disk
import Dispatch
import Gossip
import HTTP
import HostSystem
import Identity
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NodeConfiguration
import Objects
import PKI
import PeerTransport

/// Certificates, trust and keys of this machine while it runs: performs what the core decides about
/// identities.
extension DaemonShell {
    /// Hands a request about identities in; `answer` is called on the loop with its outcome.
    func request(
        _ request: IdentityRequest,
        answer: @escaping @Sendable (isolated DaemonShell, StatusError?) -> Void
    ) {
        let ticket = identityTickets.next()
        identityAnswers[ticket] = answer
        receive(.identity(ticket, request))
    }

    func onIdentityAnswered(_ ticket: Ticket, _ error: StatusError?) {
        identityAnswers.removeValue(forKey: ticket)?(self, error)
    }

    // MARK: Trust

    /// Also called before the first socket is opened.
    @discardableResult
    func applyRevocations() -> TrustUpdate {
        let update: TrustUpdate = core.trustUpdate(savedGeneration: identity.generation)
        liveness.sealer.withLockedValue {
            $0.setSerials(revoked: update.revokedSerials, current: update.currentSerials)
        }
        liveness.disconnect(update.removedNodes)
        for name in update.removedNodes { links?.disconnect(name) }
        trust.setSerials(revoked: update.revokedSerials, current: update.currentSerials)
        return update
    }

    /// Trusts and bars whom the Store says.
    func onTrustChanged() {
        let update = applyRevocations()
        if let keyring = core.identities.keyring { openVaults(of: keyring) }
        if let issuing { frontProxy.use(issuing.entry.id, issuing.secrets) }
        if let keyring = update.keyring { adopt(keyring) }
        if core.isRemoved, !isRemoved {
            isRemoved = true
            logger.critical("this node was removed from the cluster")
            onExpelled?()
        }
    }

    private func adopt(_ keyring: Keyring) {
        liveness.sealer.withLockedValue { $0.trust(keyring.authorities.map(\.meshPublicKey)) }
        let authorities = keyring.authorities.map(IdentityDirectory.Authority.init)
        guard
            keyring.generation > identity.generation || authorities != identity.authorities
                || identity.bootstrap != nil
        else { return }
        identity.generation = keyring.generation
        // What a new cluster starts from is in the Store now.
        identity.bootstrap = nil
        identity.authorities = authorities
        useIdentity()
        save(identity)
        logger.info(
            "trusting \(authorities.map(\.id).joined(separator: ", "))",
            metadata: ["generation": "\(keyring.generation)"])
    }

    private func openVaults(of keyring: Keyring) {
        var opened: [String: AuthoritySecrets] = [:]
        for authority in keyring.authorities {
            opened[authority.id] =
                secrets[authority.id]
                ?? AuthoritySecrets(
                    opening: authority, as: core.configuration.name, with: vaultKey)
        }
        guard opened.keys != secrets.keys else { return }
        secrets = opened
        do {
            front?.setTokens(
                try opened.values.map {
                    try ServiceAccountTokens(privateKeyPEM: $0.serviceAccountKeyPEM)
                })
        } catch {
            logger.error(
                "cannot verify ServiceAccount tokens", metadata: ["error": "\(error)"])
        }
    }

    /// The authority that certifies now, with its keys.
    var issuing: (entry: Keyring.Authority, secrets: AuthoritySecrets)? {
        guard let entry = core.identities.keyring?.issuing, let secrets = secrets[entry.id]
        else { return nil }
        return (entry, secrets)
    }

    private func useIdentity() {
        do {
            try trust.use(identity)
        } catch {
            logger.error("cannot load the node's certificates", metadata: ["error": "\(error)"])
        }
    }

    // MARK: Renewal

    /// Those that are to replace the node's.
    struct NewKeys {
        let tls: MachineKey = MachineKey()
        let mesh: GossipIdentity = GossipIdentity.generate()
        let reason: IdentityBook.RenewalReason
    }

    func certify(_ subject: MachineCertificate.Subject) throws(StatusError) -> MachineCertificate {
        guard let issuing else { throw ClusterRoutes.noAuthority }
        let now: WallTime = .now
        do {
            return try MachineCertificate(
                of: subject, serial: core.identities.nextSerial(of: subject.name, at: now),
                by: issuing.secrets, id: issuing.entry.id, configuration: configuration, at: now)
        } catch {
            throw StatusError(.badRequest, "failed to issue the node's certificates: \(error)")
        }
    }

    /// New keys, certified under a new serial.
    func renewCertificates(_ reason: IdentityBook.RenewalReason) {
        let keys: NewKeys = NewKeys(reason: reason)
        let serial: UInt64 = sealer.certificate.serial
        guard !isWorker else {
            uncertified = keys
            let wanted: WorkerRequest.PublicKeys = WorkerRequest.PublicKeys(
                tlsPEM: keys.tls.publicKeyPEM, gossip: keys.mesh.publicKey, serial: serial)
            return receive(.certify(wanted))
        }
        do throws(StatusError) {
            let certificate: MachineCertificate = try certify(
                MachineCertificate.Subject(
                    name: configuration.name, address: core.configuration.address,
                    publicKeyPEM: keys.tls.publicKeyPEM, meshPublicKey: keys.mesh.publicKey))
            var certified: MachineRecord.Certified = certificate.certified
            certified.previousSerial = serial
            request(.renew(certified)) { shell, error in
                if let error { return shell.warnOfRenewal(error) }
                shell.install(keys, certificate.certificatePEM, certificate.mesh)
            }
        } catch {
            warnOfRenewal(error)
        }
    }

    func onCertified(_ result: WorkerResult) {
        if case .failure(let error) = result { warnOfRenewal(error) }
        guard case .success(.certificates(let tls, let gossip)) = result, let keys = uncertified,
            keys.mesh.publicKey == gossip.publicKey
        else { return }
        uncertified = nil
        install(keys, tls, gossip)
    }

    private func warnOfRenewal(_ error: StatusError) {
        logger.warning("certificates were not renewed: \(error.message)")
    }

    /// The keys are on the disk before anybody sees them: a machine that lost them would be known
    /// by keys that it does not have.
    private func install(_ keys: NewKeys, _ tls: String, _ gossip: GossipCertificate) {
        var renewed = identity
        renewed.renew(keys, tls, gossip)
        save(renewed) { shell, isSaved in
            guard isSaved else { return }
            // What else the identity says may have changed while the file was written.
            shell.identity.renew(keys, tls, gossip)
            shell.useIdentity()
            shell.liveness.sealer.withLockedValue { $0.rotate(to: keys.mesh, certificate: gossip) }
            shell.logger.info(
                "renewed the certificates",
                metadata: ["reason": "\(keys.reason.rawValue)", "serial": "\(gossip.serial)"])
            shell.receive(.certificateInstalled(gossip))
            shell.perform(shell.keyRotation.rotate())
        }
    }

    // MARK: Storage keys

    /// Changes `identity` before the file, so that every later write has the same keys.
    private func perform(_ step: StorageKeyRotation.Step?) {
        guard let step else { return }
        let keys: StorageKeys = identity.storageKeys ?? .none
        switch step {
        case .addKey: save(keys.adding(at: .now))
        case .reencrypt: reencrypt(with: keys)
        case .dropOldKeys: save(keys.newestOnly)
        }
    }

    private func save(_ keys: StorageKeys) {
        identity.storageKeys = keys
        save(identity) { shell, isSaved in
            shell.perform(shell.keyRotation.finishStep(succeeded: isSaved))
        }
    }

    private func reencrypt(with keys: StorageKeys) {
        log.reseal(with: keys) { [self] result in
            let succeeded: Bool
            switch result {
            case .success:
                succeeded = true
                logger.info(
                    "re-encrypted the WAL", metadata: ["key": "\(keys.current?.name ?? "")"])
            case .failure(let error):
                succeeded = false
                logger.error("failed to re-encrypt the WAL", metadata: ["error": "\(error)"])
            }
            eventLoop.execute {
                self.assumeIsolated { $0.perform($0.keyRotation.finishStep(succeeded: succeeded)) }
            }
        }
    }

    // MARK: The identity file

    /// - Parameter then: called on the loop, with whether the file was written.
    private func save(
        _ contents: IdentityDirectory.Contents,
        then: (@Sendable (isolated DaemonShell, Bool) -> Void)? = nil
    ) {
        Self.identityQueue.async { [self] in
            let isSaved: Bool
            do {
                try identityDirectory.write(contents)
                isSaved = true
            } catch {
                logger.error("cannot write the node's identity", metadata: ["error": "\(error)"])
                isSaved = false
            }
            if let then { eventLoop.execute { self.assumeIsolated { then($0, isSaved) } } }
        }
    }

    /// One at a time, in order.
    private static let identityQueue = DispatchQueue(label: "podmesh.identity")
}

extension IdentityDirectory.Contents {
    /// Gives the machine other keys and their certificates.
    fileprivate mutating func renew(
        _ keys: DaemonShell.NewKeys, _ tls: String, _ gossip: GossipCertificate
    ) {
        certificatePEM = tls
        privateKeyPEM = keys.tls.privateKeyPEM
        formerMeshKey = IdentityDirectory.MeshKey(
            secretKey: meshKey, certificate: meshCertificate)
        meshKey = keys.mesh.secretKey
        meshCertificate = gossip.encoded
    }
}
