import Glibc
import Synchronization

/// Counts the work of the calling thread as the references that it retains.
///
/// Swift retains whenever code copies a string, a key, a record or a JSON value. So parsing,
/// scanning and copying a collection all count, and none of them needs to be instrumented. Loops
/// over plain numbers do not. The count depends on no clock, but a little on the hash seed.
///
/// The meter redirects this program's calls into Swift's runtime. The runtime's own hook for
/// profilers, `_swift_retain`, crashes on short strings in Swift 6.3.
enum WorkMeter {
    private typealias Retain = @convention(c) (UnsafeRawPointer?) -> UnsafeRawPointer?

    /// The thread's slot holds the count itself, plus one, and is nil while nothing is measured.
    private static let slot: pthread_key_t = {
        var key: pthread_key_t = 0
        precondition(pthread_key_create(&key, nil) == 0)
        return key
    }()

    private static let retainObject: Retain = function("swift_retain")
    private static let retainStorage: Retain = function("swift_bridgeObjectRetain")
    /// The detour slows every thread, so it is in place only while some thread measures.
    private static let users: Mutex<Int> = Mutex(0)

    static func measure(_ body: () throws -> Void) rethrows -> Int {
        changeUsers(by: 1)
        pthread_setspecific(slot, UnsafeRawPointer(bitPattern: 1))
        defer {
            pthread_setspecific(slot, nil)
            changeUsers(by: -1)
        }
        try body()
        return Int(bitPattern: pthread_getspecific(slot)) - 1
    }

    /// This must not retain anything itself.
    private static func count() {
        guard let count = pthread_getspecific(slot) else { return }
        pthread_setspecific(slot, UnsafeRawPointer(bitPattern: Int(bitPattern: count) &+ 1))
    }

    private static func changeUsers(by change: Int) {
        // These are initialized before a detour reads them.
        let (object, storage, _): (Retain, Retain, pthread_key_t) =
            (retainObject, retainStorage, slot)
        let countObject: Retain = {
            WorkMeter.count()
            return WorkMeter.retainObject($0)
        }
        let countStorage: Retain = {
            WorkMeter.count()
            return WorkMeter.retainStorage($0)
        }
        users.withLock { users in
            users += change
            redirect("swift_retain", to: users > 0 ? countObject : object)
            redirect("swift_bridgeObjectRetain", to: users > 0 ? countStorage : storage)
        }
    }

    private static func function(_ name: String) -> Retain {
        unsafeBitCast(dlsym(nil, name), to: Retain.self)
    }

    private static func redirect(_ name: String, to function: Retain) {
        guard let entry = UnsafeMutablePointer<Retain>(bitPattern: imports[name] ?? 0) else {
            preconditionFailure("the test program does not import \(name)")
        }
        let page: UInt = UInt(getpagesize())
        let start = UnsafeMutableRawPointer(bitPattern: UInt(bitPattern: entry) / page * page)
        precondition(mprotect(start, Int(page), PROT_READ | PROT_WRITE) == 0)
        entry.pointee = function
    }

    /// Where the program keeps the address of each function that it imports: the relocations of its
    /// procedure linkage table (System V ABI, "Dynamic Section").
    private static let imports: [String: UInt] = {
        let program: link_map = dlopen(nil, RTLD_NOW).load(as: link_map.self)
        var tags: [Int32: UInt] = [:]
        for entry in sequence(first: program.l_ld!, next: { $0 + 1 }) {
            guard entry.pointee.d_tag != DT_NULL else { break }
            tags[Int32(truncatingIfNeeded: entry.pointee.d_tag)] = UInt(entry.pointee.d_un.d_val)
        }
        let symbols = UnsafePointer<Elf64_Sym>(bitPattern: tags[DT_SYMTAB]!)!
        let names = UnsafePointer<CChar>(bitPattern: tags[DT_STRTAB]!)!
        let relocations = UnsafeBufferPointer<Elf64_Rela>(
            start: UnsafePointer(bitPattern: tags[DT_JMPREL]!),
            count: Int(tags[DT_PLTRELSZ]!) / MemoryLayout<Elf64_Rela>.size)
        var imports: [String: UInt] = [:]
        for relocation in relocations {
            let name: Int = Int(symbols[Int(relocation.r_info >> 32)].st_name)
            imports[String(cString: names + name)] = UInt(program.l_addr + relocation.r_offset)
        }
        return imports
    }()
}
