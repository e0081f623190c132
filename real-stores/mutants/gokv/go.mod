module gokv

go 1.19
