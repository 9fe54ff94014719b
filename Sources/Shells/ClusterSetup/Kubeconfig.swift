package import Base
import Foundation
package import HostSystem
package import NodeConfiguration
package import PKI

/// The text of a kubeconfig file for one user of one cluster.
package struct Kubeconfig: Sendable {
    package let server: String
    let authorityPEM: String
    let user: String
    let certificatePEM: String
    let privateKeyPEM: String

    /// A new administrator's, certified by `authority`.
    package init(
        ofAdministratorBy authority: ClusterAuthority, trusting authorityPEM: String,
        _ configuration: MachineConfiguration, at now: WallTime
    ) throws(ShellError) {
        server = "https://\(configuration.clientAddress):\(configuration.api.port)"
        self.authorityPEM = authorityPEM
        user = "kubernetes-admin"
        let issued = try authority.issueUser(user, groups: ["system:masters"], at: now)
        certificatePEM = issued.certificatePEM
        privateKeyPEM = issued.privateKeyPEM
    }

    package var yaml: String {
        """
        apiVersion: v1
        kind: Config
        clusters:
        - name: podmesh
          cluster:
            server: \(server)
            certificate-authority-data: \(Self.base64(authorityPEM))
        users:
        - name: \(user)
          user:
            client-certificate-data: \(Self.base64(certificatePEM))
            client-key-data: \(Self.base64(privateKeyPEM))
        contexts:
        - name: podmesh
          context:
            cluster: podmesh
            user: \(user)
        current-context: podmesh

        """
    }

    /// Writes the file so that only its owner can read it.
    package func write(to path: String) throws(ShellError) {
        let descriptor = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else {
            throw ShellError(
                .inputOutput, "write the kubeconfig \(path)",
                underlying: String(cString: strerror(errno)))
        }
        // The file may have been there, readable by others. A device keeps its mode.
        var found = stat()
        if fstat(descriptor, &found) == 0, found.st_mode & S_IFMT == S_IFREG {
            fchmod(descriptor, 0o600)
        }
        let handle = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        do {
            try handle.write(contentsOf: Data(yaml.utf8))
            guard found.st_mode & S_IFMT == S_IFREG else { return }
            try handle.synchronize()
            // The directory of a path such as /dev/fd/1 cannot be synced.
            try? Folder.syncName(of: path)
        } catch {
            throw ShellError(
                .inputOutput, "write the kubeconfig \(path)", underlying: "\(error)")
        }
    }

    private static func base64(_ text: String) -> String {
        Data(text.utf8).base64EncodedString()
    }
}
