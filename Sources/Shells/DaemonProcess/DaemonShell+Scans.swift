import APIServer
import Base
import Daemon
import HTTP
import HostSystem
import NIOCore

extension DaemonShell {
    func run(_ ticket: Ticket, _ scan: Scan) {
        let client: ClientExchange? = scan.isOfClient ? exchanges[ticket] : nil
        let watch: HTTPExchange? = scan.isOfClient ? watches[ticket] : nil
        let exchange: HTTPExchange? = client?.exchange ?? watch
        guard exchange != nil || !scan.isOfClient else { return receive(.scanned(ticket, nil)) }
        let job: ScanThreads.Job = { [self, auditor, audit = client?.audit] in
            guard exchange?.channel.isActive != false else { return deliver(.scanned(ticket, nil)) }
            switch scan.evaluate() {
            case .result(let result): deliver(.scanned(ticket, result))
            case .response(let response):
                auditor?.write(audit?.completed(response, at: .now))
                // A short list keeps its turn until it is encrypted, which costs as much again.
                exchange?.respond(encodingHere: response) {
                    self.eventLoop.execute { self.assumeIsolated { $0.endScan(ticket) } }
                }
            }
        }
        guard let watch else { return ScanThreads.run(for: exchange, job) }
        watchPieces.send()
        watch.whenRead { ScanThreads.run(for: watch, job) }
    }

    private func endScan(_ ticket: Ticket) {
        exchanges[ticket] = nil
        receive(.scanned(ticket, nil))
    }
}
