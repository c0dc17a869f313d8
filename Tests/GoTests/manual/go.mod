module jobboard.example/manual

go 1.23
