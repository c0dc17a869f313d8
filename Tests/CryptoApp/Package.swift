// swift-tools-version: 6.2
import PackageDescription

// Scripts/check-dependent sets these variables.
let folder = Context.environment["LIBRARY_FOLDER"]!
let commit = Context.environment["LIBRARY_COMMIT"]!
let crypto = Version(Context.environment["CRYPTO_VERSION"]!)!
let library = String(folder.split(separator: "/").last!)

let package = Package(
    name: "CryptoApp",
    platforms: [.macOS(.v15)],
    dependencies: [
        .package(url: "file://\(folder)", revision: commit),
        .package(url: "https://github.com/apple/swift-crypto", .upToNextMinor(from: crypto)),
    ],
    targets: [
        .executableTarget(
            name: "CryptoApp",
            dependencies: [
                .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "Jobboard", package: library),
                .product(name: "JobboardTesting", package: library),
            ])
    ]
)
