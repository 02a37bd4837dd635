// Package address adds the IP addresses of programs to the interfaces of this host, and removes them.
//
// Before it adds an address, it asks the network whether another host has it. Afterwards it announces the address to the neighbours. It only removes
// addresses that it has added. While a program has an address, one netlink socket reports the changes of the
// host's network, so that the address can be repaired.
package address
