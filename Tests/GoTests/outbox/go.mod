module jobboard.example/outbox

go 1.23

require (
	github.com/lib/pq v1.10.7
	jobboard.example/jobboard.git/Clients/go v0.0.0
)

// Scripts/check-go puts Debian's copy there.
replace github.com/lib/pq => ../../../.build-tools/gocode/pq

replace jobboard.example/jobboard.git/Clients/go => ../../../Clients/go
