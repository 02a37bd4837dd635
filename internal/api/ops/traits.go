package ops

import (
	"maps"
	"slices"
	"strings"
)

// Prefix begins the name of every ops method.
const Prefix = "ops."

// Traits holds the facts about a method that code outside its handler needs.
type Traits struct {
	// IsReadOnly is true if the method changes nothing. The client may repeat such a call on another node, and the
	// history does not record it.
	IsReadOnly bool
	// Delegates is true if the method acts only by calling other methods for its caller. Those calls are authorized and
	// recorded, so the method itself needs only the role read.
	Delegates bool
	// UsesXML makes the client call the method with XML-RPC, which the history records as the caller's API. Other
	// methods are called with JSON, because their results may contain characters that XML cannot carry.
	UsesXML bool
	// ActsOnOwnNode is true if the method changes a process of the node that receives the call. The client then names
	// that node, so that a failover cannot move the call to another one.
	ActsOnOwnNode bool
	// Scope says how the method treats users who are limited to some programs.
	Scope Scope
	// Expansion says what the name of an app or a replicated program means to a handler that knows only processes.
	Expansion Expansion
	// AffectsAllNodes is true if every node of the cluster must authorize the caller.
	AffectsAllNodes bool
	// StoresSettings is true if the method changes the counts, stops or secrets that all members store.
	StoresSettings bool
	// StoresTokens is true if the method changes the tokens that all members store.
	StoresTokens bool
	// IssuesCredentials is true if the result gives access, so that the caller's identity must be verified.
	IssuesCredentials bool
	// CarriesSecret is true if an argument is a secret. Such a call is never forwarded.
	CarriesSecret bool
	// NeedsRunningDaemon is true if a daemon that is shutting down refuses the call.
	NeedsRunningDaemon bool
	// IsDashboardAction is true if pages of the dashboard may call the method with arguments of their own.
	IsDashboardAction bool
}

// Scope says how a method treats users who are limited to some programs.
type Scope int

const (
	// ScopeProcesses admits such a user only if the call names a permitted process, or if the result is a list from
	// which the other processes can be removed.
	ScopeProcesses Scope = iota
	// ScopeOpen also admits calls that name no process. The method reveals nothing about other processes.
	ScopeOpen
	// ScopeOtherNames is like ScopeOpen for a method whose arguments name something other than processes.
	ScopeOtherNames
	// ScopeHandler leaves all checks and filters to the handler of the method.
	ScopeHandler
)

// Expansion says how the daemon replaces the name of an app or a replicated program with the names of its processes.
type Expansion int

const (
	// ExpandNone leaves the name to the handler.
	ExpandNone Expansion = iota
	// ExpandToOne passes on the name of the only process. If there are several, the call fails and lists them.
	ExpandToOne
	// ExpandToEach calls the handler for each process.
	ExpandToEach
	// ExpandProgram adds the name of the app to the bare name of one of its programs.
	ExpandProgram
)

// traits has a row for each ops method.
var traits = map[string]Traits{
	// Processes.
	"ops.status":    {IsReadOnly: true},
	"ops.locate":    {IsReadOnly: true, UsesXML: true},
	"ops.getJobs":   {IsReadOnly: true, UsesXML: true},
	"ops.resumeJob": {UsesXML: true, ActsOnOwnNode: true},
	"ops.services":  {IsReadOnly: true, Scope: ScopeOtherNames},

	// Operations of package control.
	"ops.start":    {Delegates: true, UsesXML: true, Scope: ScopeHandler},
	"ops.stop":     {Delegates: true, UsesXML: true, Scope: ScopeHandler},
	"ops.restart":  {Delegates: true, UsesXML: true, Scope: ScopeHandler},
	"ops.progress": {IsReadOnly: true, UsesXML: true, Scope: ScopeOpen},
	"ops.unsaved":  {IsReadOnly: true, UsesXML: true, Scope: ScopeHandler},

	// The start and stop sequences of managed applications.
	"ops.start_application": {Delegates: true, UsesXML: true, Scope: ScopeHandler},
	"ops.run_sequence":      {UsesXML: true, Scope: ScopeHandler},
	"ops.getSequenceResult": {IsReadOnly: true, UsesXML: true},

	// Diagnosis.
	"ops.crash":   {IsReadOnly: true},
	"ops.crashes": {IsReadOnly: true},
	"ops.doctor":  {IsReadOnly: true},
	"ops.history": {IsReadOnly: true},
	"ops.logs":    {IsReadOnly: true},
	"ops.why":     {IsReadOnly: true},
	// With JSON, the fault BUSY has the status 503, at which a client with a saved login tries all other nodes.
	"ops.wait":        {IsReadOnly: true, UsesXML: true, Scope: ScopeHandler},
	"ops.notify_test": {},

	// Replicas.
	"ops.apps":             {IsReadOnly: true, Scope: ScopeHandler},
	"ops.data":             {IsReadOnly: true, Scope: ScopeHandler},
	"ops.replicas":         {IsReadOnly: true, UsesXML: true, Scope: ScopeHandler},
	"ops.start_replicas":   {UsesXML: true, Scope: ScopeHandler, StoresSettings: true},
	"ops.stop_replicas":    {UsesXML: true, Scope: ScopeHandler, StoresSettings: true},
	"ops.restart_replicas": {UsesXML: true, Scope: ScopeHandler, IsDashboardAction: true, StoresSettings: true},
	"ops.scale":            {Scope: ScopeHandler, IsDashboardAction: true, StoresSettings: true},
	"ops.rebalance":        {Scope: ScopeHandler},

	// The configuration of one node.
	"ops.plan":                  {IsReadOnly: true},
	"ops.getBeginningProcesses": {IsReadOnly: true},
	"ops.getStaleProcesses":     {IsReadOnly: true},
	"ops.updateGroup":           {UsesXML: true, NeedsRunningDaemon: true},
	"ops.config_files":          {IsReadOnly: true},
	"ops.config_section":        {IsReadOnly: true},
	"ops.config_check":          {IsReadOnly: true},
	"ops.config_write":          {},
	"ops.config_remove":         {},
	"ops.config_undo":           {},

	// Roll-outs and the secrets of apps.
	"ops.fleet":          {IsReadOnly: true},
	"ops.plan_set":       {IsReadOnly: true, UsesXML: true},
	"ops.apply":          {UsesXML: true},
	"ops.releases":       {IsReadOnly: true, Scope: ScopeOtherNames},
	"ops.rollout":        {IsReadOnly: true, Scope: ScopeOpen},
	"ops.rollout_output": {IsReadOnly: true, Scope: ScopeOpen},
	"ops.deploy":         {Scope: ScopeOpen},
	"ops.rollback":       {Scope: ScopeOpen, IsDashboardAction: true},
	"ops.undeploy":       {StoresSettings: true},
	"ops.secret_list":    {IsReadOnly: true},
	// The base64 values of XML-RPC can carry any bytes.
	"ops.secret_set":    {UsesXML: true, CarriesSecret: true, StoresSettings: true, IsDashboardAction: true},
	"ops.secret_import": {UsesXML: true, CarriesSecret: true, StoresSettings: true},
	"ops.secret_remove": {StoresSettings: true},

	// Nodes and leases.
	"ops.on":             {Delegates: true, Scope: ScopeOpen}, // The client applies the traits of the forwarded method.
	"ops.info":           {IsReadOnly: true, Scope: ScopeOpen},
	"ops.nodes":          {IsReadOnly: true, Scope: ScopeHandler},
	"ops.host":           {IsReadOnly: true, Scope: ScopeOpen},
	"ops.upgrade":        {UsesXML: true, NeedsRunningDaemon: true},
	"ops.drain":          {},
	"ops.undrain":        {},
	"ops.remove_node":    {AffectsAllNodes: true},
	"ops.owners":         {IsReadOnly: true},
	"ops.voters":         {IsReadOnly: true, Scope: ScopeOpen},
	"ops.confirm_voters": {AffectsAllNodes: true},
	"ops.seize":          {AffectsAllNodes: true},

	// Credentials.
	"ops.directory":     {IsReadOnly: true, Scope: ScopeOpen},
	"ops.join_token":    {AffectsAllNodes: true, IssuesCredentials: true},
	"ops.login_create":  {AffectsAllNodes: true, IssuesCredentials: true, StoresTokens: true},
	"ops.token_create":  {AffectsAllNodes: true, IssuesCredentials: true, IsDashboardAction: true, StoresTokens: true},
	"ops.token_list":    {IsReadOnly: true},
	"ops.token_revoke":  {IsDashboardAction: true, StoresTokens: true},
	"ops.revoke":        {AffectsAllNodes: true},
	"ops.rotate_secret": {AffectsAllNodes: true},

	// Domains.
	"ops.await_certificates": {IsReadOnly: true},

	// The certificate authority.
	"ops.rotate_authority": {AffectsAllNodes: true},
}

// Methods returns the sorted names of the ops methods.
func Methods() []string { return slices.Sorted(maps.Keys(traits)) }

// TraitsOf returns the traits of a method, which may also be one of Supervisor or Supvisors.
func TraitsOf(method string) Traits {
	if strings.HasPrefix(method, Prefix) {
		return traits[method]
	}
	return inheritedTraits(method)
}
