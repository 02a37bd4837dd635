package e2e

import "github.com/supvisors/supvisors/rpc"

// methodRule says which callers may use a method. It repeats the rules of docs/cluster/access.md on purpose, so that a
// change in the daemon needs a decision here.
type methodRule struct {
	role rpc.Access
	// forLimitedUsers is true if a user with programs= may call the method, because it reveals and changes nothing of
	// other programs. If it is false, such a user is refused, at least when the arguments name another program.
	forLimitedUsers bool
	// reachesOtherNodes is true if the cluster carries the method out on other nodes, which must all admit the caller.
	reachesOtherNodes bool
	// needsVerifiedCaller is true if a caller without a login must be root or the daemon's user on the same host.
	needsVerifiedCaller bool
}

// methodRules has an entry for every method of the daemon.
var methodRules = func() map[string]methodRule {
	rules := map[string]methodRule{}
	add := func(rule methodRule, methods ...string) {
		for _, method := range methods {
			rules[method] = rule
		}
	}
	add(methodRule{role: rpc.Read, forLimitedUsers: true},
		"system.listMethods", "system.methodHelp", "system.methodSignature", "system.multicall",
		"supervisor.getAPIVersion", "supervisor.getVersion", "supervisor.getSupervisorVersion",
		"supervisor.getIdentification", "supervisor.getPID", "supervisor.getState", "supervisor.getAllConfigInfo",
		"supervisor.getAllProcessInfo",
		"supvisors.get_api_version", "supvisors.get_supvisors_state", "supvisors.getState",
		"supvisors.get_master_identifier",
		"supvisors.get_strategies", "supvisors.get_all_instances_info", "supvisors.get_instance_info",
		"supvisors.get_all_applications_info", "supvisors.get_all_process_info", "supvisors.get_conflicts",
		"supvisors.get_all_local_process_info", "supvisors.get_all_inner_process_info", "supvisors.get_process_reasons",
		"supvisors.get_inner_process_info",
		"ops.start", "ops.stop", "ops.restart", "ops.progress", "ops.start_application",
		"ops.info", "ops.on", "ops.status", "ops.logs", "ops.history", "ops.crashes", "ops.doctor", "ops.services",
		"ops.releases", "ops.owners", "ops.voters", "ops.locate", "ops.getJobs", "ops.apps", "ops.replicas", "ops.wait")
	add(methodRule{role: rpc.Read},
		"supervisor.getProcessInfo", "supervisor.readLog", "supervisor.readMainLog", "supervisor.readProcessLog",
		"supervisor.readProcessStdoutLog", "supervisor.readProcessStderrLog", "supervisor.tailProcessLog",
		"supervisor.tailProcessStdoutLog", "supervisor.tailProcessStderrLog",
		"supvisors.get_all_instances_state_modes", "supvisors.get_instance_state_modes",
		"supvisors.get_core_identifiers", "supvisors.get_instance_reasons", "supvisors.get_network_info",
		"supvisors.get_logger_levels", "supvisors.get_rules_problems", "supvisors.get_statistics_status",
		"supvisors.get_application_info", "supvisors.get_application_rules", "supvisors.get_process_info",
		"supvisors.get_process_rules", "supvisors.get_local_process_info",
		"supvisors.test_start_application", "supvisors.test_start_process",
		"ops.why", "ops.crash", "ops.config_files", "ops.config_section", "ops.fleet", "ops.getBeginningProcesses",
		"ops.getStaleProcesses", "ops.rollout", "ops.rollout_output", "ops.getSequenceResult")
	add(methodRule{role: rpc.Read, forLimitedUsers: true}, "ops.directory", "ops.nodes", "ops.host", "ops.unsaved")
	add(methodRule{role: rpc.Read}, "ops.secret_list", "ops.await_certificates")
	add(methodRule{role: rpc.Read, needsVerifiedCaller: true}, "ops.plan") // With the argument file.

	add(methodRule{role: rpc.Act, forLimitedUsers: true},
		"supervisor.startAllProcesses", "supervisor.stopAllProcesses", "supervisor.signalAllProcesses",
		"supervisor.clearAllProcessLogs", "ops.deploy", "ops.scale", "ops.rebalance", "ops.start_replicas",
		"ops.stop_replicas", "ops.restart_replicas", "ops.rollback", "ops.data", "ops.run_sequence")
	add(methodRule{role: rpc.Act},
		"supervisor.startProcess", "supervisor.startProcessGroup", "supervisor.stopProcess",
		"supervisor.stopProcessGroup", "supervisor.signalProcess", "supervisor.signalProcessGroup",
		"supervisor.clearProcessLog", "supervisor.clearProcessLogs", "supervisor.sendProcessStdin",
		"supervisor.sendRemoteCommEvent", "supvisors.enable", "supvisors.disable", "ops.resumeJob")
	add(methodRule{role: rpc.Act, forLimitedUsers: true, reachesOtherNodes: true}, "supvisors.start_any_process")
	add(methodRule{role: rpc.Act, reachesOtherNodes: true},
		"supvisors.start_application", "supvisors.stop_application", "supvisors.restart_application",
		"supvisors.start_process", "supvisors.stop_process", "supvisors.restart_process", "supvisors.start_args",
		"supvisors.conciliate", "supvisors.restart_sequence", "ops.secret_set", "ops.secret_import", "ops.secret_remove")

	add(methodRule{role: rpc.Admin},
		"supervisor.reloadConfig", "supervisor.reloadGroup", "supervisor.addProcessGroup",
		"supervisor.removeProcessGroup", "supervisor.clearLog", "supervisor.restart", "supervisor.shutdown",
		"supvisors.change_log_level", "supvisors.enable_host_statistics", "supvisors.enable_process_statistics",
		"supvisors.update_collecting_period", "supvisors.update_numprocs",
		"ops.updateGroup", "ops.config_check", "ops.config_write", "ops.config_remove", "ops.config_undo",
		"ops.drain", "ops.undrain", "ops.token_list", "ops.token_revoke", "ops.notify_test", "ops.undeploy")
	add(methodRule{role: rpc.Admin, reachesOtherNodes: true},
		"supvisors.end_sync", "supvisors.reread_rules", "supvisors.forget_instance", "supvisors.restart",
		"supvisors.shutdown", "ops.seize", "ops.remove_node", "ops.revoke", "ops.rotate_secret", "ops.plan_set",
		"ops.confirm_voters", "ops.rotate_authority",
		"ops.apply")
	add(methodRule{role: rpc.Admin, needsVerifiedCaller: true}, "ops.upgrade") // With the argument path.
	add(methodRule{role: rpc.Admin, reachesOtherNodes: true, needsVerifiedCaller: true},
		"ops.token_create", "ops.login_create", "ops.join_token")
	return rules
}()

// routeRule says which callers may send a sample request to a route.
type routeRule struct {
	// request is the verb and the path of the sample.
	request         string
	role            rpc.Access
	forLimitedUsers bool
	// needsVerifiedCaller is as in methodRule.
	needsVerifiedCaller bool
	// needsLogin is true if even the daemon's user must log in on a TCP port.
	needsLogin bool
	// isForPeers is true if only nodes of the cluster may use the route, whatever login a client has.
	isForPeers bool
	// isEssential is true if a node with users serves the route to peers even in a cluster without a secret.
	isEssential bool
}

// routeRules has an entry for the pattern of every route. The patterns "/x" and "/x/*" share the entry "/x".
var routeRules = map[string]routeRule{
	"/RPC2*":           {request: "POST /RPC2", forLimitedUsers: true},
	"/system":          {request: "GET /system/listMethods", forLimitedUsers: true},
	"/supervisor":      {request: "POST /supervisor/stopProcess/missing", role: rpc.Act},
	"/supvisors":       {request: "POST /supvisors/stop_process/missing", role: rpc.Act},
	"/rpc":             {request: "POST /rpc/supervisor.reloadConfig", role: rpc.Admin},
	"/ops":             {request: "GET /ops/info", forLimitedUsers: true},
	"/ops/logs":        {request: "GET /ops/logs?names=other"},
	"/ops/audit":       {request: "GET /ops/audit"},
	"/ops/audit/known": {request: "GET /ops/audit/known"},
	"/ops/backup":      {request: "POST /ops/backup", role: rpc.Admin, needsVerifiedCaller: true},
	"/ops/apps":        {request: "PUT /ops/apps/other", role: rpc.Admin, needsLogin: true}, // A first version.
	"/ops/releases":    {request: "PUT /ops/releases/missing", role: rpc.Act, forLimitedUsers: true},
	"/events":          {request: "GET /events", forLimitedUsers: true},
	"/ops/run":         {request: "GET /ops/run/other", role: rpc.Act, needsLogin: true},
	"/ops/data":        {request: "POST /ops/data/other/save", role: rpc.Act, needsLogin: true},
	"/ops/data saved":  {request: "POST /ops/data/other/saved", role: rpc.Act, needsLogin: true},
	"/ops/data move":   {request: "POST /ops/data/other/move", role: rpc.Admin, needsLogin: true},
	"/ops/data copy":   {request: "POST /ops/data/other/restore", role: rpc.Admin, needsLogin: true},
	"/ops/data file":   {request: "PUT /ops/data/other/restore", role: rpc.Admin, needsLogin: true},
	"/openapi.json":    {request: "GET /openapi.json", forLimitedUsers: true},
	"/swagger.json":    {request: "GET /swagger.json", forLimitedUsers: true},
	"/swagger":         {request: "GET /swagger/", forLimitedUsers: true},
	"/metrics":         {request: "GET /metrics", forLimitedUsers: true},
	"/logtail*":        {request: "GET /logtail/other"},
	"/mainlogtail*":    {request: "GET /mainlogtail"},
	"/ui":              {request: "GET /ui/", forLimitedUsers: true},
	"*":                {request: "GET /ok.html", forLimitedUsers: true},

	// These redirect to the path with one slash.
	"//system":       {request: "GET //system/listMethods", forLimitedUsers: true},
	"//supervisor":   {request: "GET //supervisor/getState", forLimitedUsers: true},
	"//supvisors":    {request: "GET //supvisors/api_version", forLimitedUsers: true},
	"//ops":          {request: "GET //ops/info", forLimitedUsers: true},
	"//rpc":          {request: "GET //rpc/supervisor.getState", forLimitedUsers: true},
	"//events":       {request: "GET //events/", forLimitedUsers: true},
	"//openapi.json": {request: "GET //openapi.json/", forLimitedUsers: true},
	"//swagger.json": {request: "GET //swagger.json/", forLimitedUsers: true},
	"//swagger":      {request: "GET //swagger/", forLimitedUsers: true},

	"/cluster":                     {request: "POST /cluster/orders", isForPeers: true, isEssential: true},
	"/cluster/leases":              {request: "POST /cluster/leases", isForPeers: true, isEssential: true},
	"/cluster/leases/link":         {request: "POST /cluster/leases/link", isForPeers: true, isEssential: true},
	"/cluster/tokens":              {request: "POST /cluster/tokens", isForPeers: true, isEssential: true},
	"/cluster/authorize":           {request: "POST /cluster/authorize", isForPeers: true},
	"/cluster/dashboard":           {request: "POST /cluster/dashboard/call", isForPeers: true},
	"/cluster/decisions":           {request: "POST /cluster/decisions", isForPeers: true},
	"/cluster/device":              {request: "POST /cluster/device", isForPeers: true},
	"/cluster/logs":                {request: "GET /cluster/logs", isForPeers: true},
	"/cluster/problems":            {request: "POST /cluster/problems", isForPeers: true},
	"/cluster/alarms":              {request: "POST /cluster/alarms", isForPeers: true},
	"/cluster/notifications":       {request: "POST /cluster/notifications", isForPeers: true},
	"/cluster/managed":             {request: "POST /cluster/managed", isForPeers: true},
	"/cluster/restart":             {request: "GET /cluster/restart", isForPeers: true},
	"/cluster/data":                {request: "GET /cluster/data", isForPeers: true},
	"/cluster/run":                 {request: "GET /cluster/run/other", isForPeers: true},
	"/cluster/seals":               {request: "GET /cluster/seals", isForPeers: true},
	"/cluster/statistics":          {request: "GET /cluster/statistics", isForPeers: true},
	"/cluster/ingress/routes":      {request: "GET /cluster/ingress/routes", isForPeers: true},
	"/cluster/ingress/traffic":     {request: "POST /cluster/ingress/traffic", isForPeers: true},
	"/cluster/rollout/begin":       {request: "POST /cluster/rollout/begin", isForPeers: true},
	"/cluster/rollout/content":     {request: "GET /cluster/rollout/content", isForPeers: true},
	"/cluster/rollout/packed":      {request: "GET /cluster/rollout/packed", isForPeers: true},
	"/cluster/rollout/delta":       {request: "POST /cluster/rollout/delta", isForPeers: true},
	"/cluster/rollout/presence":    {request: "GET /cluster/rollout/presence", isForPeers: true},
	"/cluster/rollout/changes":     {request: "POST /cluster/rollout/changes", isForPeers: true},
	"/cluster/rollout/news":        {request: "POST /cluster/rollout/news", isForPeers: true},
	"/cluster/rollout/output":      {request: "POST /cluster/rollout/output", isForPeers: true},
	"/cluster/rollout/final-page":  {request: "POST /cluster/rollout/final-page", isForPeers: true},
	"/cluster/rollout/old-page":    {request: "POST /cluster/rollout/old-page", isForPeers: true},
	"/cluster/rollout/page":        {request: "POST /cluster/rollout/page", isForPeers: true},
	"/cluster/rollout/steps":       {request: "POST /cluster/rollout/steps", isForPeers: true},
	"/cluster/rollout/sole-access": {request: "POST /cluster/rollout/sole-access", isForPeers: true},
	"/cluster/rollout/processes":   {request: "POST /cluster/rollout/processes", isForPeers: true},
	"/cluster/rollout/site":        {request: "POST /cluster/rollout/site", isForPeers: true},
	"/cluster/rollout/counts":      {request: "POST /cluster/rollout/counts", isForPeers: true},
	"/cluster/rollout/failed":      {request: "POST /cluster/rollout/failed", isForPeers: true},
	"/cluster/rollout/kept":        {request: "POST /cluster/rollout/kept", isForPeers: true},
	"/cluster/rollout/start":       {request: "POST /cluster/rollout/start", isForPeers: true},
	"/cluster/rollout/status":      {request: "POST /cluster/rollout/status", isForPeers: true},
	"/cluster/rollout/survey":      {request: "POST /cluster/rollout/survey", isForPeers: true},
}

// edgeRouteRules is like routeRules for the device API and the agent API, which have a port of their own.
var edgeRouteRules = map[string]routeRule{
	"/v1":            {request: "POST /v1/blink", role: rpc.Act},
	"/v2":            {request: "POST /v2/applications/1/purge", role: rpc.Admin},
	"/supervisor/v1": {request: "POST /supervisor/v1/blink", role: rpc.Admin},
	"/supervisor/v2": {request: "POST /supervisor/v2/version", role: rpc.Admin},
	"/status":        {request: "GET /status"},
	"/node":          {request: "PATCH /node", role: rpc.Admin},
	"/attribute":     {request: "POST /attribute", role: rpc.Admin},
	"/service":       {request: "GET /service"},
	"/agreement":     {request: "DELETE /agreement/missing", role: rpc.Admin},
	"/trust":         {request: "PUT /trust/missing.pem", role: rpc.Admin},
	"/publickey":     {request: "GET /publickey"},
	"/eventlog":      {request: "GET /eventlog"},
}

// publicRoutes answer any caller, and reveal only that the daemon runs.
var publicRoutes = []string{"/ping", "/supervisor/ping", "/supervisor//ping"}
