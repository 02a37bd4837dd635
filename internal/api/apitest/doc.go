// Package apitest builds method tables for tests. [Deps] returns complete dependencies, of which a test replaces the
// ones that it needs. A [Daemon] serves the table of a real process manager over XML-RPC. [Cluster] and
// [ScriptedCluster] stand in for the other nodes.
//
// Start reading at [NewDaemon].
package apitest
