// Package address adds the IP addresses of programs to the interfaces of this host, and removes them.
//
// Before it adds an address, it asks the network whether another host has it. Afterwards it announces the address to the neighbours. It only removes
// addresses that it has added. It holds no socket and no goroutine at rest.
package address
