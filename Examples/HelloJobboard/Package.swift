// swift-tools-version: 6.2
import PackageDescription

let package = Package(
    name: "HelloJobboard",
    platforms: [.macOS(.v15)],
    dependencies: [
        // Names the package, since the folder of the checkout may have another name.
        .package(name: "jobboard", path: "../..")
    ],
    targets: [
        .executableTarget(
            name: "HelloJobboard",
            dependencies: [.product(name: "Jobboard", package: "jobboard")])
    ]
)
