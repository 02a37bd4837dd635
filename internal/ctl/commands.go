package ctl

// commands is the table of all commands. Help, completion, the manual and the man page are generated from it.
// The topics are defined in the files commands_*.go, and appear in this order.
//
// The table is static data, so it costs nothing at startup. The functions in the table must use
// control.commands instead of this variable, which would be an initialization cycle.
var commands = commandTable{
	programsTopic,
	replicasTopic,
	diagnosisTopic,
	logsTopic,
	configurationTopic,
	appsTopic,
	daemonTopic,
	accessTopic,
	remoteTopic,
	nodesTopic,
	shellTopic,
	clusterStateTopic,
	clusterApplicationsTopic,
	clusterControlTopic,
	clusterStatisticsTopic,
}
