import APIServer
import Base
import Control
import Daemon
import HostSystem
import Identity
import JSON
import Kubelet
import Logging
import NodeConfiguration
import Objects
import PKI

/// Signs with the authority's keys what the core has decided to give.
extension DaemonShell {
    var openIDKeys: APIResponse {
        APIResponse(
            code: 200, contentType: "application/jwk-set+json",
            headers: [.init("Cache-Control", "public, max-age=3600")],
            body: (front?.keySet ?? ["keys": []]).bytes)
    }

    func issueToken(_ ticket: Ticket, _ issue: TokenIssue) {
        switch sign(issue) {
        case .success(let token): respond(ticket, issue.response(token: token))
        case .failure(let error): respond(ticket, .status(error))
        }
    }

    func issuePodToken(_ ticket: Ticket, _ issue: TokenIssue) {
        deliver(.kubelet(.token(ticket, podToken(issue))))
    }

    func podToken(_ issue: TokenIssue) -> Result<ServiceAccountToken, StatusError> {
        sign(issue).map { ServiceAccountToken(text: $0, expiresAt: issue.expiry) }
    }

    /// Without a quorum, the keyring may be only in the WAL.
    private var tokenSecrets: AuthoritySecrets? {
        guard core.isRecalling, let stored = core.storedKeyring?.issuing else {
            return issuing?.secrets
        }
        return AuthoritySecrets(opening: stored, as: configuration.name, with: vaultKey)
    }

    private func sign(_ issue: TokenIssue) -> Result<String, StatusError> {
        guard let secrets = tokenSecrets else {
            return .failure(
                StatusError(.serviceUnavailable, "the signing key is not in the store yet"))
        }
        do throws(ShellError) {
            let tokens = try ServiceAccountTokens(privateKeyPEM: secrets.serviceAccountKeyPEM)
            return .success(try tokens.sign(claims: issue.claims.bytes))
        } catch {
            return .failure(StatusError(.internalError, "\(error)"))
        }
    }

    /// Answers a controller. While the keys are not here there is no answer; it asks again.
    func sign(_ ticket: Ticket, _ request: SigningRequest) {
        guard let issuing else { return }
        do {
            let text: String
            switch request {
            case .certificate(let spec):
                text = try issuing.secrets.authority().sign(requestIn: spec, at: .now)
            case .token(var claims):
                let issuer = JSON.string(core.configuration.api.tokenIssuer)
                claims["iss"] = issuer
                claims["aud"] = [issuer]
                text = try ServiceAccountTokens(
                    privateKeyPEM: issuing.secrets.serviceAccountKeyPEM
                ).sign(claims: claims.bytes)
            }
            deliver(.signed(ticket, .success(text)))
        } catch let refusal as SigningRefusal {
            deliver(.signed(ticket, .failure(refusal)))
        } catch {
            logger.error(
                "cannot sign a certificate or token for a controller",
                metadata: ["error": "\(error)"])
        }
    }
}
