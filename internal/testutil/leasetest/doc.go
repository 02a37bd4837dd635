// Package leasetest lets tests observe the lease of a program that a real daemon runs.
package leasetest
