import Foundation

/// Tells on standard error how far a bench is; standard output has the report alone.
func tellProgress(_ line: String) {
    FileHandle.standardError.write(Data((line + "\n").utf8))
}
