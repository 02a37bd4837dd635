// Command supervisorctl is the command-line client of the daemon. It has the commands of Supervisor's supervisorctl
// and of the Supvisors plugin, with the same options, output and exit statuses. It also works with a server that runs
// Supervisor itself.
//
// Package internal/ctl has the implementation.
package main
