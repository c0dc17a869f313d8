module jobboard.example/declarations

go 1.23
