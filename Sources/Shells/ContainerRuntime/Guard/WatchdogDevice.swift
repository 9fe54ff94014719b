import Base
import Glibc
package import HostSystem
import Objects

/// An open Linux watchdog, which resets the machine unless it is kept alive or disarmed
/// (`Documentation/watchdog/watchdog-api.rst`).
package struct WatchdogDevice {
    /// Asks the device for a timeout in seconds, and returns the one that it has taken.
    package typealias SetTimeout = @Sendable (_ descriptor: Int32, _ seconds: Int32) -> Int32?

    private let file: File

    /// `WDIOC_SETTIMEOUT`, a macro that Swift does not import.
    private static let timeoutRequest: UInt = 0xC004_5706

    package static let ioctl: SetTimeout = { descriptor, seconds in
        var taken: Int32 = seconds
        return Glibc.ioctl(descriptor, timeoutRequest, &taken) == 0 ? taken : nil
    }

    /// Opening arms it.
    package init(arming path: String, setTimeout: SetTimeout = Self.ioctl) throws(ShellError) {
        file = try File(opening: path, O_WRONLY)
        let seconds: Int32 = Int32(Fencing.watchdogTimeout.milliseconds / 1_000)
        guard setTimeout(file.descriptor, seconds) == seconds else {
            try disarm()
            throw ShellError(
                .badRequest, "set the timeout of \(path)",
                underlying: "it does not take \(seconds) s; use another watchdog, such as softdog")
        }
    }

    func keepAlive() throws(ShellError) { try file.write([UInt8(ascii: ".")]) }

    /// Takes effect when the value is dropped, which closes the device.
    func disarm() throws(ShellError) { try file.write([UInt8(ascii: "V")]) }

    /// Throws unless the device can be armed as needed, and disarmed again. One that cannot be
    /// disarmed is never opened.
    package static func check(_ path: String) throws(ShellError) {
        guard let real = realpath(path, nil) else { throw .system("open \(path)") }
        defer { free(real) }
        let name: Substring = String(cString: real).splitBytes(separator: "/").last ?? ""
        let flag: String = "/sys/class/watchdog/\(name == "watchdog" ? "watchdog0" : name)/nowayout"
        guard (try? SystemFile.text(of: flag)) == "0\n" else {
            throw ShellError(
                .badRequest, "use \(path) as a watchdog",
                underlying: "\(flag) must exist and be 0; load the driver with nowayout=0")
        }
        try WatchdogDevice(arming: path).disarm()
    }
}
