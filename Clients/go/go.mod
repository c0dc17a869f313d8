module jobboard.example/jobboard.git/Clients/go

go 1.23
