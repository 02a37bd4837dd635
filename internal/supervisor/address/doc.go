// Package address adds the IP addresses of programs to the interfaces of this host, and removes them.
//
// Before adding an address, the package probes the network for another host that uses it. Afterwards it
// announces the address to the neighbours. It only removes addresses that it has added. While a program has an
// address, one netlink socket reports changes of the host's network, so that a lost address can be restored.
//
// Start reading at Manager.Claim in manager.go.
package address
