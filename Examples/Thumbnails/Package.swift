// swift-tools-version: 6.2
import PackageDescription

let package = Package(
    name: "Thumbnails",
    platforms: [.macOS(.v15)],
    dependencies: [
        // Names the package, since the folder of the checkout may have another name.
        .package(name: "jobboard", path: "../..")
    ],
    targets: [
        .target(name: "Thumbnails", dependencies: [.product(name: "Jobboard", package: "jobboard")]),
        .executableTarget(name: "ThumbnailService", dependencies: ["Thumbnails"]),
        .testTarget(
            name: "ThumbnailsTests",
            dependencies: ["Thumbnails", .product(name: "JobboardTesting", package: "jobboard")]),
    ]
)
