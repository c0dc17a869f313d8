import TestSupport
import Testing

@Suite(.alone, .timeLimit(.minutes(5))) struct EmptyBodyTests {
    /// Some clients and proxies send every PUT in chunks.
    @Test(arguments: ["", "Content-Type: application/json\r\n", "Content-Type: text/plain\r\n"])
    func `an empty chunked body is no body`(type: String) async throws {
        try await TestGateway.with { gateway in
            let connection = try await HTTPConnection.open(gateway.port)
            let opened = try await gateway.post("/v1/sessions", #"{"who":"w","ttl_ms":60000}"#)
            let token = try #require(try opened.json()["token"] as? String)
            let head = "PUT /v1/sessions/\(token) HTTP/1.1\r\nHost: localhost\r\n\(type)Transfer-Encoding: chunked\r\n\r\n"
            try await connection.write(head + "0\r\n\r\n")
            #expect(try await connection.response().status == 200)
            try await connection.write(head + "7\r\n{\"a\":1}\r\n0\r\n\r\n")
            #expect(try await connection.response().status == (type.contains("json") ? 400 : 415))
        }
    }
}
