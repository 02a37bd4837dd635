// Command demo runs the three nodes of the quickstart example in the foreground. It prints the states in which they
// form a cluster and start my_movies, deploys the shop, and prints commands to try. When a node ends, it prints what
// has moved. It exits on Ctrl-C or when all nodes have exited, and leaves no process behind.
//
// Start reading at run in main.go.
package main
