import Base

/// Faults after which a node's way back would need the very thing that broke.
extension World {
    func hitHost(_ fault: Fault) {
        switch fault {
        case .wrongClock(let selector, let error, let span):
            guard let number = target(selector, .clockJump) else { return }
            stepClock(of: machines[number], by: error)
            schedule(.stepClock(number, by: error * -1), after: span)
        case .longPowerOff(let days):
            noteFault(.longPowerOff, "all are off for \(days) days")
            hit(.powerCutOfAll(downFor: .seconds(1)))
            for machine in machines { stepClock(of: machine, by: .seconds(days * 86_400)) }
        case .stallAllDisks(let span):
            for number in running { hit(.stallDisk(.machine(number), for: span)) }
        case .failGuard(let selector, let span):
            guard let number = target(selector, nil, "guard writes fail") else { return }
            machines[number].hasGuardFailed = true
            schedule(.repairGuard(number), after: span)
        case .failRegistry(let span):
            noteFault(.registryOutage, "the registry is down")
            plan.runtime.registryOutages += 1
            schedule(.repairRegistry, after: span)
        case .reboot(let selector, let span):
            guard let number = target(selector, .reboot) else { return }
            leave(number, downFor: span, isReboot: true)
        default: return
        }
    }

    func stepClock(of machine: VirtualMachine, by span: Span) {
        machine.clock.jump(by: span)
        machine.wallToldAt = nil
    }
}
