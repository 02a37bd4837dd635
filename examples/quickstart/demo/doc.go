// Command demo starts the three nodes of the quickstart example in the foreground, waits until they form a
// cluster, deploys the shop, and prints commands to try. It exits on Ctrl-C or when all nodes have exited, and
// leaves no process behind.
package main
