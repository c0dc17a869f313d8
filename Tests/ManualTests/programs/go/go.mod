module jobboard.example/tabs

go 1.23

require jobboard.example/jobboard.git/Clients/go v0.0.0

replace jobboard.example/jobboard.git/Clients/go => ../../../../Clients/go
