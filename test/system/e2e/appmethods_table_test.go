package e2e

const (
	applicationMembers = "application_name managed statename major_failure minor_failure"
	predictionMembers  = "process_name state running_identifiers"
	webFails           = "ABNORMAL_TERMINATION: .*web_1: it has failed on node1.*"
)

var (
	shopInfo = byCondition{
		"shop true RUNNING false false",
		"shop true RUNNING false true",
		"shop true STOPPED false false",
	}
	allStates = byCondition{
		"report_0 STOPPED web_0 RUNNING web_1 RUNNING",
		"report_0 STOPPED web_0 RUNNING web_1 FATAL",
		"report_0 STOPPED web_0 STOPPED web_1 STOPPED",
	}
	webStarts = byCondition{appStopped: "RUNNING RUNNING"}
	webStops  = byCondition{"STOPPED STOPPED", "STOPPED (STOPPED|FATAL)", "STOPPED STOPPED"}
)

// endingMethods lists the methods that end the daemon. The app must come back in the condition that it had.
var endingMethods = []string{"supervisor.restart", "supervisor.shutdown", "supvisors.restart", "supvisors.shutdown"}

// appCalls has at least one row for each other method of Supervisor and Supvisors. The calls are made in this order.
var appCalls = []appCall{
	// Supervisor's queries.
	{method: "supervisor.getAPIVersion", want: inAll("3.0")},
	{method: "supervisor.getVersion", want: inAll("3.0")},
	{method: "supervisor.getSupervisorVersion", want: inAll(`4\..*`)},
	{method: "supervisor.getIdentification", want: inAll("supervisor|node1")},
	{method: "supervisor.getState", members: "statename", want: inAll("RUNNING")},
	{method: "supervisor.getPID", want: inAll(`\d+`)},
	{method: "supervisor.getProcessInfo", args: []any{"shop:web_1"}, members: "statename",
		want: byCondition{"RUNNING", "FATAL", "STOPPED"}},
	{method: "supervisor.getProcessInfo", args: []any{"shop:web"}, want: inAll("BAD_NAME.*shop:web_0, shop:web_1")},
	{method: "supervisor.getProcessInfo", args: []any{"shop:report"}, members: "description",
		want: byCondition{"next run .*", "next run .*", "Not started"}},
	{method: "supervisor.getAllProcessInfo", members: "name statename", want: allStates},
	{method: "supervisor.getAllConfigInfo", members: "name inuse autostart",
		want: inAll("report_0 true false web_0 true true web_1 true true")},

	// Logs, input and signals.
	{method: "supervisor.readProcessStdoutLog", args: []any{"shop:web_0", 0, 0}, want: inAll("out\n"),
		isPolled: true},
	{method: "supervisor.readProcessLog", args: []any{"shop:web_0", 0, 0}, want: inAll("out\n"), isPolled: true},
	{method: "supervisor.readProcessStderrLog", args: []any{"shop:web_0", 0, 0}, want: inAll("err\n")},
	{method: "supervisor.tailProcessStdoutLog", args: []any{"shop:web_0", 0, 99}, want: inAll("out\n 4 false")},
	{method: "supervisor.tailProcessLog", args: []any{"shop:web_0", 0, 99}, want: inAll("out\n 4 false")},
	{method: "supervisor.tailProcessStderrLog", args: []any{"shop:web_0", 0, 99}, want: inAll("err\n 4 false")},
	{method: "supervisor.clearProcessLogs", args: []any{"shop:web"}, want: inAll("true")},
	{method: "supervisor.readProcessLog", args: []any{"shop:web_0", 0, 0}, want: inAll("")},
	{method: "supervisor.sendProcessStdin", args: []any{"shop:web_0", "in\n"},
		want: byCondition{"true", "true", "NOT_RUNNING.*"}},
	{method: "supervisor.readProcessLog", args: []any{"shop:web_0", 0, 0}, want: byCondition{"in\n", "in\n", ""},
		isPolled: true},
	{method: "supervisor.clearProcessLog", args: []any{"shop"}, want: inAll("true")},
	{method: "supervisor.readProcessLog", args: []any{"shop:web_0", 0, 0}, want: inAll("")},
	{method: "supervisor.sendProcessStdin", args: []any{"shop:web_0", "in\n"},
		want: byCondition{"true", "true", "NOT_RUNNING.*"}},
	{method: "supervisor.readProcessLog", args: []any{"shop:web_0", 0, 0}, want: byCondition{"in\n", "in\n", ""},
		isPolled: true},
	{method: "supervisor.clearAllProcessLogs", members: "name status",
		want: inAll("report_0 80 web_0 80 web_1 80")},
	{method: "supervisor.readProcessLog", args: []any{"shop:web_0", 0, 0}, want: inAll("")},
	{method: "supervisor.readLog", args: []any{0, 0}, want: inAll(".*spawned: 'web_0'.*"), isPolled: true},
	{method: "supervisor.readMainLog", args: []any{0, 0}, want: inAll(".*spawned: 'web_0'.*"), isPolled: true},
	{method: "supervisor.clearLog", want: inAll("true")},
	{method: "supervisor.sendRemoteCommEvent", args: []any{"type", "data"}, want: inAll("true")},
	{method: "supervisor.signalProcess", args: []any{"shop:web", "CONT"},
		want: byCondition{"true", "true", "NOT_RUNNING.*"}},
	{method: "supervisor.signalProcessGroup", args: []any{"shop", "CONT"}, members: "name status",
		want: byCondition{"web_0 80 web_1 80", "web_0 80", ""}},
	{method: "supervisor.signalAllProcesses", args: []any{"CONT"}, members: "name status",
		want: byCondition{"web_0 80 web_1 80", "web_0 80", ""}},

	// The node's configuration, in which the app is a group.
	{method: "supervisor.reloadConfig", want: inAll("")},
	{method: "supervisor.reloadGroup", args: []any{"shop"}, want: inAll("")},
	{method: "supervisor.addProcessGroup", args: []any{"shop"}, want: inAll("ALREADY_ADDED.*")},
	{method: "supervisor.removeProcessGroup", args: []any{"shop"},
		want: byCondition{"STILL_RUNNING: shop", "STILL_RUNNING: shop", "true"},
		then: byCondition{appStopped: "BAD_NAME.*"}, undo: "supervisor.addProcessGroup"},

	// Supervisor's starts and stops.
	{method: "supervisor.startProcess", args: []any{"shop:web"},
		want: byCondition{"ALREADY_STARTED.*", webFails, "true"}, then: webStarts},
	{method: "supervisor.startProcessGroup", args: []any{"shop"}, members: "name status",
		want: byCondition{"report_0 80", "report_0 80 web_1 40", "report_0 80 web_0 80 web_1 80"}, then: webStarts},
	{method: "supervisor.startAllProcesses", members: "name status",
		want: byCondition{"report_0 80", "report_0 80 web_1 40", "report_0 80 web_0 80 web_1 80"}, then: webStarts},
	{method: "supervisor.stopProcess", args: []any{"shop:web"}, want: byCondition{"true", "true", "NOT_RUNNING.*"},
		then: webStops},
	{method: "supervisor.stopProcessGroup", args: []any{"shop"}, members: "name status",
		want: byCondition{"report_0 80 web_0 80 web_1 80", "report_0 80 web_0 80", ""}, then: webStops},
	{method: "supervisor.stopAllProcesses", members: "name status",
		want: byCondition{"report_0 80 web_0 80 web_1 80", "report_0 80 web_0 80", ""}, then: webStops},

	// Supvisors' queries about nodes.
	{method: "supvisors.get_api_version", want: inAll("0.19")},
	{method: "supvisors.get_supvisors_state", members: "fsm_statename", want: inAll("OPERATION")},
	{method: "supvisors.getState", members: "fsm_statename", want: inAll("OPERATION")},
	{method: "supvisors.get_all_instances_state_modes", members: "fsm_statename", want: inAll("OPERATION")},
	{method: "supvisors.get_instance_state_modes", args: []any{"node1"}, members: "starting_jobs",
		want: inAll("false")},
	{method: "supvisors.get_master_identifier", members: "identifier", want: inAll("self")},
	{method: "supvisors.get_core_identifiers", want: inAll("")},
	{method: "supvisors.get_rules_problems", want: inAll("")},
	{method: "supvisors.get_strategies", members: "starting", want: inAll("CONFIG")},
	{method: "supvisors.get_all_instances_info", members: "process_failure",
		want: byCondition{"false", "true", "false"}},
	{method: "supvisors.get_instance_info", args: []any{"node1"}, members: "process_failure",
		want: byCondition{"false", "true", "false"}},
	{method: "supvisors.get_network_info", args: []any{"node1"}, members: "identifier", want: inAll("self")},
	{method: "supvisors.get_instance_reasons", members: "reason", want: inAll("")},

	// Supvisors' queries about applications and processes.
	{method: "supvisors.get_all_applications_info", members: applicationMembers, want: shopInfo},
	{method: "supvisors.get_application_info", args: []any{"shop"}, members: applicationMembers, want: shopInfo},
	{method: "supvisors.get_application_rules", args: []any{"shop"},
		members: "managed start_sequence running_failure_strategy", want: inAll("true 1 RESTART_PROCESS")},
	{method: "supvisors.get_process_rules", args: []any{"shop:*"},
		members: "identifiers start_sequence running_failure_strategy",
		want:    inAll("self 0 CONTINUE self 1 RESTART_PROCESS self 1 RESTART_PROCESS")},
	{method: "supvisors.get_all_process_info", members: "process_name statename", want: allStates},
	{method: "supvisors.get_process_info", args: []any{"shop"}, members: "process_name statename", want: allStates},
	{method: "supvisors.get_process_info", args: []any{"shop:web"}, members: "identifiers",
		want: byCondition{"self self", "self", ""}},
	{method: "supvisors.get_process_reasons", members: "process_name", want: inAll("")},
	{method: "supvisors.get_conflicts", members: "process_name", want: inAll("")},
	{method: "supvisors.get_all_local_process_info", members: "name statename", want: allStates},
	{method: "supvisors.get_local_process_info", args: []any{"shop:web_1"}, members: "program_name statename",
		want: byCondition{"web RUNNING", "web FATAL", "web STOPPED"}},
	{method: "supvisors.get_all_inner_process_info", args: []any{"node1"}, members: "name statename",
		want: allStates},
	{method: "supvisors.get_inner_process_info", args: []any{"node1", "shop:web"}, members: "statename",
		want: webStates},
	{method: "supvisors.test_start_application", args: []any{"CONFIG", "shop"}, members: predictionMembers,
		want: byCondition{"ALREADY_STARTED.*", "web_1 RUNNING self", "web_0 RUNNING self web_1 RUNNING self"}},
	{method: "supvisors.test_start_process", args: []any{"CONFIG", "shop"}, members: predictionMembers,
		want: byCondition{"ALREADY_STARTED.*", "web_1 RUNNING self", "web_0 RUNNING self web_1 RUNNING self"}},
	{method: "supvisors.test_start_process", args: []any{"CONFIG", "shop:report"}, members: predictionMembers,
		want: inAll("report_0 RUNNING self")},

	// Supvisors' starts and stops.
	{method: "supvisors.start_application", args: []any{"CONFIG", "shop"},
		want: byCondition{"ALREADY_STARTED.*", webFails, "true"}, then: webStarts},
	{method: "supvisors.restart_application", args: []any{"CONFIG", "shop"},
		want: byCondition{"true", webFails, "true"}, then: webStarts},
	{method: "supvisors.stop_application", args: []any{"shop"}, want: byCondition{"true", "true", "NOT_RUNNING.*"},
		then: webStops},
	{method: "supvisors.start_process", args: []any{"CONFIG", "shop:web"},
		want: byCondition{"ALREADY_STARTED.*", webFails, "true"}, then: webStarts},
	{method: "supvisors.restart_process", args: []any{"CONFIG", "shop:web"},
		want: byCondition{"true", ".*shop:web_1.*", "true"}, then: webStarts},
	{method: "supvisors.stop_process", args: []any{"shop:web"}, want: byCondition{"true", "true", "NOT_RUNNING.*"},
		then: webStops},
	{method: "supvisors.start_any_process", args: []any{"CONFIG", "shop:"},
		want: byCondition{"FAILED.*", "FAILED.*", "shop:web_0"}, then: byCondition{"", "", "RUNNING STOPPED"}},
	{method: "supvisors.start_args", args: []any{"shop:web_0", ""},
		want: byCondition{"ALREADY_STARTED.*", "ALREADY_STARTED.*", "true"},
		then: byCondition{"", "", "RUNNING STOPPED"}},
	{method: "supvisors.restart_sequence",
		want: byCondition{".*failed to trigger start sequence", webFails, ".*failed to trigger start sequence"}},
	{method: "supvisors.update_numprocs", args: []any{"web", 3}, want: inAll("FAILED.*scale shop:web=3")},
	{method: "supvisors.disable", args: []any{"web"}, want: inAll("true"),
		then: byCondition{"FATAL FATAL", "FATAL FATAL", ""}, undo: "supvisors.enable"},
	{method: "supvisors.enable", args: []any{"shop:web"}, want: inAll("true")},

	// Supvisors' administration, which leaves the app alone.
	{method: "supvisors.conciliate", args: []any{"STOP"}, want: inAll("BAD_SUPVISORS_STATE.*")},
	{method: "supvisors.end_sync", want: inAll("BAD_SUPVISORS_STATE.*")},
	{method: "supvisors.forget_instance", args: []any{"shop"}, want: inAll("BAD_NAME.*")},
	{method: "supvisors.reread_rules", want: inAll("true")},
	{method: "supvisors.change_log_level", args: []any{"info"}, want: inAll("true")},
	{method: "supvisors.get_logger_levels", members: "20", want: inAll("info")},
	{method: "supvisors.enable_host_statistics", args: []any{false}, want: inAll("true")},
	{method: "supvisors.enable_process_statistics", args: []any{true}, want: inAll("true")},
	{method: "supvisors.update_collecting_period", args: []any{7.5}, want: inAll("true")},
	{method: "supvisors.get_statistics_status", members: "host_stats process_stats collecting_period",
		want: inAll("false true 7.5")},
}
