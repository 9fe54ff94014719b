import Base
import JSON
import Kubelet
import Objects
import Testing

/// The forms of `config.json` that Kubernetes reads.
@Suite struct DockerConfigTests {
    /// `dTpwdw==` is `u:pw`.
    @Test(
        arguments: [
            ("index.docker.io/a/b", #"{"auths": {"https://index.docker.io/v1/": LOGIN}}"#, "u:pw"),
            ("index.docker.io/a/b", #"{"auths": {"docker.io": LOGIN}}"#, "u:pw"),
            ("index.docker.io/a/b", #"{"auths": {"*.docker.io": LOGIN}}"#, "u:pw"),
            ("docker.io.test/a", #"{"auths": {"index.docker.io.test": LOGIN}}"#, nil),
            ("r.test/a", #"{"Auths": {"R.test": {"Username": "u", "PASSWORD": "pw"}}}"#, "u:pw"),
            ("r.test/a", #"{"auths": {"r.test": {"Auth": "dTpwdw"}}}"#, "u:pw"),
            (
                "r.test/a",
                #"{"auths": {"r.test": {"username": "", "password": "", "auth": "dTpwdw=="}}}"#,
                "u:pw"
            ),
            (
                "r.test/a",
                #"{"auths": {"r.test": {"username": "a", "password": "b", "auth": "dTpwdw=="}}}"#,
                "u:pw"
            ),
            ("r.test/a", #"{"auths": {"r.test": {"username": "", "password": ""}}}"#, nil),
        ] as [(String, String, String?)])
    func `a pull gets the login`(image: String, file: String, login: String?) {
        let world = World()
        world.runtime.registry = [image]
        let text = file.replacing("LOGIN", with: #"{"auth": "dTpwdw=="}"#)
        let data: JSON = [".dockerconfigjson": .string(Base64.encode(Array(text.utf8)))]
        world.put(.secrets, "login", data, kind: "Secret")
        world.apply(
            makePod(spec: [
                "containers": [["name": "web", "image": .string(image)]],
                "imagePullSecrets": [["name": "login"]],
            ]))
        world.run(for: .seconds(3))
        let sent = world.runtime.logins.first?.map { "\($0.username):\($0.password)" }
        #expect(sent == (login.map { [$0] } ?? []))
    }
}
