import Glibc

/// The cgroup controllers that every container needs.
package enum CgroupControllers {
    package static var problems: [HostProblem] {
        let unified: String? = try? SystemFile.text(of: "/sys/fs/cgroup/cgroup.controllers")
        let bootFile: String? = ["/boot/firmware/cmdline.txt", "/boot/cmdline.txt"]
            .first { access($0, F_OK) == 0 }
        return problems(
            listing: unified ?? (try? SystemFile.text(of: "/proc/self/cgroup")) ?? "",
            bootFile: bootFile)
    }

    /// - Parameters:
    ///   - listing: `cgroup.controllers` of version 2, or `/proc/self/cgroup` of version 1.
    ///   - bootFile: the kernel's command line on a Raspberry Pi.
    package static func problems(listing: String, bootFile: String?) -> [HostProblem] {
        let names: [Substring] = listing.split { " ,:\n".contains($0) }
        return ["cpu", "memory"].filter { !names.contains($0[...]) }.map { name in
            let option: String = "cgroup_enable=\(name)"
            let edit: String =
                bootFile.map { "sed -i '1s/$/ \(option)/' \($0)" }
                ?? "sed -i 's/^GRUB_CMDLINE_LINUX=\"/&\(option) /; s/cgroup_disable=\(name)//' "
                + "/etc/default/grub && update-grub"
            return HostProblem(
                "the \(name) cgroup controller is disabled, so no container can start",
                fix: "\(edit) && reboot")
        }
    }
}
