import Synchronization

/// Texts that webhooks have converted lately, so that nobody is asked again when an object is read
/// or watched that has not changed. A webhook makes the same of the same text, as in Kubernetes,
/// which keeps converted objects, too.
package final class ConversionMemory: Sendable {
    /// What is not asked for during a whole generation is forgotten with it.
    private struct Generations {
        var young: [WantedText: [UInt8]] = [:]
        var old: [WantedText: [UInt8]] = [:]
        var youngBytes = 0
    }

    private let generations = Mutex(Generations())
    private let bytesMax: Int

    /// - Parameter bytesMax: of texts before and after their conversion.
    package init(bytesMax: Int = 32 * 1_024 * 1_024) { self.bytesMax = bytesMax }

    package subscript(wanted: WantedText) -> [UInt8]? {
        generations.withLock { generations in
            if let text = generations.young[wanted] { return text }
            guard let text = generations.old[wanted] else { return nil }
            keep(text, for: wanted, &generations)
            return text
        }
    }

    package func remember(_ text: [UInt8], for wanted: WantedText) {
        generations.withLock { keep(text, for: wanted, &$0) }
    }

    private func keep(
        _ text: [UInt8], for wanted: WantedText, _ generations: inout Generations
    ) {
        guard generations.young.updateValue(text, forKey: wanted) == nil else { return }
        generations.youngBytes += text.count + wanted.text.count
        guard generations.youngBytes > bytesMax / 2 else { return }
        generations.old = generations.young
        generations.young = [:]
        generations.youngBytes = 0
    }
}
