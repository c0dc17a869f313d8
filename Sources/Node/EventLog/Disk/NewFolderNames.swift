/// What a data folder may hold and still count as empty.
package enum NewFolderNames {
    /// The root of a file system has the first. The image adds the others to a new volume: see `Deploy/docker/jobboard`.
    package static let all: Set<String> = ["lost+found", "secure", "generated"]
}
