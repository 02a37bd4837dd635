package main

import "github.com/supvisors/supvisors/internal/entrypoint"

func main() { entrypoint.Main() }
