import APIResources
import APIServer
import Base
import Control
import Daemon
import Gossip
import Identity
import Kubelet
import Liveness
import Objects
import Raft
import Store

extension World {
    /// Does what a core wants; a new effect does not compile until it is handled here.
    func perform(_ effect: DaemonEffect, of machine: VirtualMachine) {
        trace.effect(effect, machine, at: now)
        let (number, life) = (machine.number, machine.life)
        switch effect {
        case .liveness(let request): machine.mailbox.post(request)
        case .memberForgotten(let name): machine.peers[name] = nil
        case .nameConflict(let record):
            fail("\(machine.name) gives way to another machine of its name: \(record)")
        case .memberChanged(let member): onMemberChanged(member, machine)
        case .left: machine.hasSaidGoodbye = true
        case .identityAnswered(let ticket, let error):
            onIdentityAnswered(ticket, error, on: machine)
        case .trustChanged: updateTrust(of: machine)
        case .renewCertificates: renewCertificates(of: machine)
        case .sendFeed(let name, let address, let frame):
            send(feed: frame, from: machine, to: peer(name, at: address.ip))
        case .signForWorker(let call, let signing): sign(signing, for: call, on: machine)
        case .probeWorker(let name, let address): probe(name, at: address, from: machine)
        case .certified(let result): if case .success = result { rotateStorageKey(of: number) }
        case .saveView(let view): save(view, on: machine)
        case .saveSnapshot(let metadata, let store):
            save(metadata, store.encode(), machine, isInstall: false)
        case .installSnapshot(let metadata):
            save(metadata, machine.disk.incoming, machine, isInstall: true)
        case .respond(let ticket, let response): answer(ticket, .response(response))
        case .barrierPassed(let ticket, let error): resumeRead(ticket, refusal: error, on: machine)
        case .scan(let ticket, let scan): run(scan, ticket, on: machine)
        case .beginWatch(let ticket, _): answer(ticket, .streamBegan)
        case .watchBytes(let tickets, let bytes):
            for ticket in tickets { answer(ticket, .streamBytes(bytes)) }
        case .endWatch(let ticket), .openStream(let ticket, _): answer(ticket, .lost)
        case .issueToken(let ticket, let issue):
            answer(ticket, .response(issue.response(token: "token")))
        // The clients of a simulation speak to the API.
        case .annotateAudit, .answerCall, .seated: break
        case .serveMetrics(let ticket, _), .serveMachineLogs(let ticket, _),
            .forecastFailover(let ticket, _), .inspect(let ticket, _),
            .serveOpenIDKeys(let ticket), .watchGossip(let ticket), .gatherUsage(let ticket, _, _):
            answer(ticket, .response(APIResponse(code: 200, body: [])))
        case .measureUsage(let contacts):
            measureUsage(of: contacts.compactMap { numbers[$0.name] } + [number], for: machine)
        case .sign(let ticket, _): sign(ticket, on: machine)
        case .callWebhook(let ticket, let call): ask(call, ticket, of: machine)
        case .probeExtension(let ticket, let probe): refuse(probe, ticket, of: machine)
        case .podsEnded: queue.add(.input(machine: number, life: life, .leave), at: now)
        case .runtime(let ticket, let request): begin(request, ticket, on: machine)
        case .issuePodToken(let ticket, let issue): sign(issue, ticket, on: machine)
        case .configureNetwork(let ticket, let range): configureNetwork(range, ticket, of: machine)
        case .setPolicyRules(let rules): machine.load(rules)
        case .sweepConnections(let sweep): sweepConnections(sweep, on: machine)
        case .podFenced: disturbances.fencedPods += 1
        case .setRoutes, .setProxyRules, .setRehearsalRules, .zoneChanged, .recalled: break
        case .announceAddresses(let addresses): machine.announced = addresses
        case .holdVirtualAddress(let holds): machine.holdsVirtualAddress = holds
        case .mark(let text): checkers.marks[text, default: 0] += 1
        }
    }

    /// It takes long enough for writes to come between.
    private func run(_ scan: Scan, _ ticket: Ticket, on machine: VirtualMachine) {
        var result: ScanResult?
        switch scan.evaluate() {
        case .response(let response):
            trace.bytes(response.body)
            answer(ticket, .response(response))
        case .result(let scanned): result = scanned
        }
        queue.add(
            .input(machine: machine.number, life: machine.life, .scanned(ticket, result)),
            at: now + .milliseconds(20))
    }

    private func measureUsage(of asked: [Int], for machine: VirtualMachine) {
        let reports = asked.compactMap { machines[$0].core?.usageReport }
        queue.add(
            .input(machine: machine.number, life: machine.life, .usage(reports)),
            at: now + .milliseconds(5))
    }

    private func configureNetwork(
        _ podCIDR: String, _ ticket: Ticket, of machine: VirtualMachine
    ) {
        machine.runtime.podCIDR = IPv4Network(podCIDR)
        queue.add(
            .input(
                machine: machine.number, life: machine.life,
                .kubelet(.finished(ticket, .success(.done)))),
            at: now + .milliseconds(2))
    }

    /// No server of a simulation has resources of its own.
    private func refuse(_ probe: ExtensionProbe, _ ticket: Ticket, of machine: VirtualMachine) {
        let answer = DaemonInput.extensionAnswered(
            ticket, name: probe.name, .refused("connection refused"))
        queue.add(
            .input(machine: machine.number, life: machine.life, answer),
            at: now + .milliseconds(2))
    }

    private func sign(_ ticket: Ticket, on machine: VirtualMachine) {
        let answer = DaemonInput.signed(ticket, .success("signed"))
        queue.add(
            .input(machine: machine.number, life: machine.life, answer),
            at: now + .milliseconds(1))
    }

    private func sign(_ issue: TokenIssue, _ ticket: Ticket, on machine: VirtualMachine) {
        let token = ServiceAccountToken(text: "token", expiresAt: issue.expiry)
        queue.add(
            .input(
                machine: machine.number, life: machine.life,
                .kubelet(.token(ticket, .success(token)))),
            at: now + .milliseconds(1))
    }

    /// Who receives what is sent to that address, if the seal is for him.
    func peer(_ name: MachineName, at ip: String) -> VirtualMachine? {
        // Where machines are few, to compare their short names is faster than to hash one.
        let found: VirtualMachine? =
            machines.count <= 16
            ? machines.first { $0.name == name } : numbers[name].map { machines[$0] }
        return found?.address == ip ? found : nil
    }

    func onMemberChanged(_ member: GossipMember, _ machine: VirtualMachine) {
        guard member.isLive else { return }
        machine.peers[member.name] = GossipSeed(name: member.name, address: member.address)
    }

    /// What a shell does with fresh keys, without keys.
    /// Datagrams are not sealed here, so what counts is the record of the renewal.
    private func renewCertificates(of machine: VirtualMachine) {
        guard var certified = nextCertification(of: machine.name, by: machine) else { return }
        certified.previousSerial = machine.certificateSerial
        let input: DaemonInput =
            machine.isWorker
            ? .certify(.init(tlsPEM: "", gossip: [], serial: machine.certificateSerial))
            : .identity(Ticket(certified.serial), .renew(certified))
        queue.add(
            .input(machine: machine.number, life: machine.life, input), at: now + .milliseconds(2))
    }

    func nextCertification(
        of name: MachineName, by machine: VirtualMachine
    ) -> MachineRecord.Certified? {
        guard let issuing = machine.core?.identities.keyring?.issuing else { return nil }
        let wall = machine.clock.wall(at: now)
        return MachineRecord.Certified(
            serial: machine.core?.identities.nextSerial(of: name, at: wall) ?? 1,
            authority: issuing.id, issuedAt: wall, expiry: wall + IdentityBook.certificateLifetime)
    }

    // MARK: The runtime

    private func begin(_ request: RuntimeRequest, _ ticket: Ticket, on machine: VirtualMachine) {
        var time = machine.runtime.duration(of: request, plan.runtime, &machine.random)
        if case .csi(let call) = request { time = time + beginCall(call, ticket, on: machine) }
        queue.add(
            .operation(
                machine: machine.number, boot: machine.boot, life: machine.life, ticket, request),
            at: now + time)
    }

    func finishOperation(
        _ machine: VirtualMachine, _ life: Int, _ ticket: Ticket, _ request: RuntimeRequest
    ) {
        if case .csi(let call) = request {
            let result = finishCall(call, ticket, life: life, on: machine)
            if machine.life == life { give(.kubelet(.finished(ticket, result)), to: machine) }
            return
        }
        var starting: String?
        var isTooLate = false
        if case .startContainer(let id, let before) = request {
            if machine.runtime.containers[id]?.isLive == false { starting = id }
            isTooLate = machine.clock.local(at: now) >= before
        }
        let result: Result<RuntimeResponse, RuntimeError> =
            isTooLate
            ? .failure(RuntimeError(.deadline, "it is too late to start a container"))
            : machine.runtime.perform(
                request, at: machine.clock.wall(at: now), plan.runtime, &machine.random)
        if let starting, let container = machine.runtime.containers[starting], container.isLive {
            onStarted(container, on: machine)
        }
        guard machine.life == life else { return }
        give(.kubelet(.finished(ticket, result)), to: machine)
    }

    /// A container runs, whatever the daemon was answered.
    private func onStarted(_ container: VirtualRuntime.Container, on machine: VirtualMachine) {
        for other in machines {
            for end in other.runtime.takeEnded() {
                checkers.restarts.noteEnd(
                    uid: end.podUID, container: end.name, exitCode: end.exitCode)
            }
        }
        // The data's node may have been removed since the last look.
        if !container.dataPaths.isEmpty { checkLocalData() }
        let rule =
            ContainerChecker.doubles(of: container.podName, on: machines)
            ?? volumeRule(starting: container, on: machine)
            ?? checkers.localData.noteStart(of: container, on: machine)
            ?? checkers.restarts.noteStart(
                pod: container.podName, uid: container.podUID, container: container.state.name)
        if let rule { return fail(rule) }
        guard case .end(let span, let exitCodes) = container.program else { return }
        queue.add(
            .containerEnds(
                machine: machine.number, boot: machine.boot, id: container.state.id,
                exitCode: exitCodes[machine.random.below(exitCodes.count)]), at: now + span)
    }

    func endContainer(_ id: String, _ exitCode: Int32, on machine: VirtualMachine) {
        guard machine.runtime.end(id, exitCode: exitCode, machine.clock.wall(at: now)) else {
            return
        }
        trace.note("container \(id) ends with \(exitCode)", machine.name.text, at: now)
        // The runtime's own notice may be lost.
        guard machine.random.chance(0.8) else { return }
        give(.kubelet(.containerExited(id: id)), to: machine)
    }
}
