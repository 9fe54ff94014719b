import APIResources
import APIServer
import Base
import ContainerRuntime
import Control
import Daemon
import Disk
import Gossip
import HTTP
import HostNetwork
import HostSystem
import JSON
import Kubelet
import Liveness
import Logging
import Monitoring
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import NIOPosix
import NodeMetrics
import Objects
import PeerTransport
import PodRoutes
import Raft
import Services
import Store

extension DaemonShell {
    /// Does what the core wants; a new effect does not compile until it is handled here.
    func perform(_ effect: DaemonEffect) {
        switch effect {
        case .liveness(let request): requests.append(request)
        case .memberForgotten(let name): onMemberForgotten(name)
        case .nameConflict(let record): onNameConflict(record)
        case .memberChanged(let member): onMemberChanged(member)
        case .left: onLeft?()
        case .podsEnded: onPodsEnded?()
        case .identityAnswered(let ticket, let error): onIdentityAnswered(ticket, error)
        case .trustChanged: onTrustChanged()
        case .renewCertificates(let reason): renewCertificates(reason)
        case .sendFeed(let name, let address, let frame): links?.send(frame, to: name, at: address)
        case .signForWorker(let call, let signing): sign(signing, for: call)
        case .probeWorker(let name, let address): probe(worker: name, at: address)
        case .certified(let result): onCertified(result)
        case .saveView(let view): save(view)
        case .recalled: logger.warning("no quorum is reachable; starting this node's last Pods")
        case .saveSnapshot(let metadata, let store): save(store, as: metadata)
        case .installSnapshot(let metadata): install(metadata)
        case .respond(let ticket, let response): respond(ticket, response)
        case .seated(let ticket): front?.routes.join(ticket, with: self)
        case .barrierPassed(let ticket, let refusal): resumeReads(behind: ticket, refusal)
        case .scan(let ticket, let scan): run(ticket, scan)
        case .beginWatch(let ticket, let contentType): beginWatch(ticket, contentType)
        case .watchBytes(let tickets, let bytes):
            watchPieces.add(bytes, for: tickets.compactMap { watches[$0] })
        case .endWatch(let ticket): endWatch(ticket)
        case .annotateAudit(let ticket, let annotations): annotateAudit(ticket, annotations)
        case .openStream(let ticket, let target): openStream(ticket, target)
        case .issueToken(let ticket, let issue): issueToken(ticket, issue)
        case .answerCall(let ticket, let answer): onAnswered(ticket, answer)
        case .serveMetrics(let ticket, let page): serveMetrics(ticket, page)
        case .serveMachineLogs(let ticket, let path): serveMachineLogs(ticket, path)
        case .gatherUsage(let ticket, let query, let nodes): gatherUsage(ticket, query, from: nodes)
        case .measureUsage(let machines):
            gatherReports(of: machines).whenSuccess { self.deliver(.usage(Array($0.values))) }
        case .sign(let ticket, let request): sign(ticket, request)
        case .serveOpenIDKeys(let ticket): respond(ticket, openIDKeys)
        case .watchGossip(let ticket): beginGossipWatch(ticket)
        case .forecastFailover(let ticket, let node): forecastFailover(ticket, of: node)
        case .inspect(let ticket, let inspection): inspect(ticket, inspection)
        case .callWebhook(let ticket, let call): ask(call, ticket)
        case .probeExtension(let ticket, let probe): ask(probe, ticket)
        case .runtime(let ticket, let request): run(ticket, request)
        case .podFenced(let pod): logFencing(of: pod)
        case .issuePodToken(let ticket, let issue): issuePodToken(ticket, issue)
        case .configureNetwork(let ticket, let podCIDR): configureNetwork(ticket, podCIDR)
        case .setRoutes(let routes): setRoutes(routes)
        case .setProxyRules(let proxy, let isProvisional):
            network.setProxyRules(of: proxy, isProvisional: isProvisional)
        case .setPolicyRules(let rules): network.setPolicyRules(rules)
        case .setRehearsalRules(let rules): network.setRehearsalRules(rules)
        case .sweepConnections(let sweep): sweepConnections(sweep)
        case .holdVirtualAddress(let isHolder): network.holdVirtualAddress(isHolder)
        case .announceAddresses(let addresses): arp.announce(addresses)
        case .zoneChanged: zone.withLockedValue { $0 = core.services.zone }
        case .mark(let text): logger.debug("\(text)")
        }
    }

    private func onNameConflict(_ record: GossipMember) {
        nameConflict = record
        onExpelled?()
    }

    private func setRoutes(_ routes: [PodRoute]) {
        network.setRoutes(routes)
        dns.setPeers(routes.map(\.gateway))
    }

    private func sweepConnections(_ sweep: ConnectionSweep) {
        network.connections.perform(sweep) { message in
            self.deliver(.kubelet(.nodeWarning(reason: "ConnectionResetFailed", message: message)))
        }
    }

    private func logFencing(of pod: ObjectKey) {
        logger.warning(
            """
            Pod \(pod.namespace)/\(pod.name) was fenced: this node could not renew its lease with \
            the cluster, and a replacement may start on another node
            """)
    }

    private func configureNetwork(_ ticket: Ticket, _ podCIDR: String) {
        network.configure(podCIDR: podCIDR) { [self] result in
            let answer = result.map { RuntimeResponse.done }
                .mapError { RuntimeError(.other, $0.description) }
            deliver(.kubelet(.finished(ticket, answer)))
        }
    }

    private func ask(_ call: WebhookCall, _ ticket: Ticket) {
        jobs.add { [self] in
            let answer = await webhooks.answer(to: call)
            deliver(.webhookAnswered(ticket, uid: call.uid, answer))
        }
    }

    private func ask(_ probe: ExtensionProbe, _ ticket: Ticket) {
        jobs.add { [self] in
            let answer = await ExtensionClient(frontProxy: frontProxy).answer(to: probe)
            deliver(.extensionAnswered(ticket, name: probe.name, answer))
        }
    }

    private func run(_ ticket: Ticket, _ request: RuntimeRequest) {
        jobs.add { [self] in
            if case .runSandbox = request, let problem = await network.rehearsalProblem() {
                let error: RuntimeError = RuntimeError(.other, problem)
                return deliver(.kubelet(.finished(ticket, .failure(error))))
            }
            let start: Instant = .now
            let result = await runtime.perform(request)
            runtimeMeter.withLockedValue {
                $0.note(request, try? result.get(), from: start, to: .now)
            }
            switch (request, result) {
            case (.listState, .success): listLog.report([])
            case (.listState, .failure(let error)):
                listLog.report(["cannot list containers; check containerd: \(error.message)"])
            default: break
            }
            deliver(.kubelet(.finished(ticket, result)))
        }
    }

    private func save(_ store: StoreCore, as metadata: RaftSnapshotMetadata) {
        log.save(metadata, encoding: store) { [self] result in
            // The log cannot be cut before one is written.
            liveness.didWork("write a snapshot", result, else: .snapshotFailed(metadata)) {
                .snapshotSaved(metadata)
            }
        }
    }

    private func install(_ metadata: RaftSnapshotMetadata) {
        log.install(metadata) { [self] result in
            switch result {
            case .success(let store): deliver(.snapshotInstalled(metadata, store))
            case .failure(let error):
                logger.error("cannot install a snapshot", metadata: ["error": "\(error)"])
                deliver(.snapshotRefused(metadata))
            }
        }
    }

    private func onMemberChanged(_ member: GossipMember) {
        logger.info(
            "member \(member.name) is \(member.status)", metadata: ["at": "\(member.address)"])
        if member.status == .alive, member.isTooOld {
            logger.error("\(Release.rejection(ofNode: member.name.text))")
        }
        gossipHistory.note(member.name, member.status, at: .now)
        if !member.isLive { links?.disconnect(member.name) }
        noteMembers()
    }

    private func onMemberForgotten(_ name: MachineName) {
        logger.info("member \(name) was dropped from the member list")
        gossipHistory.forget(name)
        noteMembers()
    }

    private func noteMembers() {
        peersFile.note(core.gossip.members.sorted, core.identities)
    }

    // MARK: Clients

    /// Takes a request from the HTTP server and remembers where its answer goes.
    func accept(_ input: APIInput) {
        let (ticket, exchange) = (input.ticket, input.exchange)
        exchanges[ticket] = ClientExchange(
            request: input.http, credential: input.request.credential, exchange: exchange,
            audit: input.audit)
        exchange.onClose { [self] in
            eventLoop.execute { self.assumeIsolated { $0.cancel(ticket) } }
        }
        if let evaluated = input.evaluated {
            receive(.evaluated(ticket, input.request, evaluated))
        } else {
            receive(.request(ticket, input.request))
        }
    }

    /// Each of the API's threads is woken once for all of its reads.
    private func resumeReads(behind barrier: Ticket, _ refusal: StatusError?) {
        let batches = Dictionary(grouping: waitingReads.take(barrier)) {
            ObjectIdentifier($0.exchange.channel.eventLoop)
        }
        for reads in batches.values {
            reads[0].exchange.channel.eventLoop.execute { [front] in
                front?.resume(reads, refusal: refusal)
            }
        }
    }

    func cancel(_ ticket: Ticket) {
        guard exchanges.removeValue(forKey: ticket) != nil
            || watches.removeValue(forKey: ticket) != nil
        else { return }
        receive(.cancelled(ticket))
    }

    func respond(_ ticket: Ticket, _ response: APIResponse) {
        guard let client = exchanges.removeValue(forKey: ticket) else { return }
        auditor?.write(client.audit?.completed(response, at: .now))
        // Only a read may still be rejected.
        guard client.request.head.method == .GET, let front else {
            return client.exchange.respond(response)
        }
        front.send(response, to: client.exchange)
    }

    private func beginWatch(_ ticket: Ticket, _ contentType: String) {
        guard let client = exchanges.removeValue(forKey: ticket) else { return }
        watches[ticket] = client.exchange
        follow(client)
        let agreement = WebSocketConnection.agree(
            on: client.request, protocols: WebSocketConnection.protocols(of: client.request),
            unnamed: "")
        let isProtobuf: Bool = contentType == ProtobufEnvelope.streamMediaType
        if let agreement { client.exchange.speak(agreement, isProtobuf ? .frames : .lines) }
        client.exchange.beginStream(
            code: 200, headers: [("content-type", contentType), HTTPExchange.cacheControl])
    }

    /// What the watch is owed goes out before its end.
    private func endWatch(_ ticket: Ticket) {
        watchPieces.send()
        watches.removeValue(forKey: ticket)?.endStream()
    }

    private func serveMachineLogs(_ ticket: Ticket, _ path: String) {
        guard let client = exchanges.removeValue(forKey: ticket) else { return }
        follow(client)
        streams?.sendMachineLogs(path, to: client)
    }

    private func annotateAudit(_ ticket: Ticket, _ annotations: [AuditAnnotation]) {
        exchanges[ticket]?.audit?.connectionAnnotations = annotations
    }

    private func openStream(_ ticket: Ticket, _ target: StreamTarget) {
        guard var client = exchanges.removeValue(forKey: ticket) else { return }
        client.user = core.user(of: client.credential, at: .now) ?? .anonymous
        follow(client)
        streams?.open(target, for: client)
    }

    private func inspect(_ ticket: Ticket, _ inspection: Inspection) {
        guard let client = exchanges.removeValue(forKey: ticket) else { return }
        follow(client)
        Task { [inspector] in await inspector.serve(inspection, client.exchange) }
    }

    /// Logs the beginning and the end of an answer that others give.
    private func follow(_ client: ClientExchange?) {
        guard let client, let audit = client.audit else { return }
        auditor?.follow(audit, client.exchange)
    }
}
