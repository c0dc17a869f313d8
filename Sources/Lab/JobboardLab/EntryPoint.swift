import CommandSupport

/// The executable `jobboard-lab`.
@main
enum EntryPoint {
    static func main() {
        CommandMain<LabCommand>.run()
    }
}
