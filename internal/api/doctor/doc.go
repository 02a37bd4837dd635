// Package doctor diagnoses problems of processes, hosts and clusters. Each check returns [Problem] values that include
// a hint for fixing the problem. The checks never change anything.
//
// Start reading at doctor.go, which defines the problems, and checktable.go, which describes all checks. process.go
// checks processes, nodes.go checks the nodes of a cluster, and host.go checks disks, memory and open files. Each other
// file has the checks for one topic.
package doctor
