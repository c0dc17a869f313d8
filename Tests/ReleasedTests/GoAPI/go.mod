module jobboard.example/api

go 1.23
