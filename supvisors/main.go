// Command supvisors is the daemon of a node: a process manager that takes supervisord's place, and with
// [rpcinterface:supvisors] in its configuration a member of a Supvisors cluster.
package main

import "github.com/supvisors/supvisors/internal/app"

func main() { app.Main() }
