package rpc

import "context"

// GetSupvisorsState returns the state of the cluster.
func (c *Client) GetSupvisorsState(ctx context.Context) (SupvisorsState, error) {
	return callTyped[SupvisorsState](ctx, c, "supvisors.get_supvisors_state")
}

// GetMasterIdentifier returns the names of the Master, or the zero value while there is no Master.
func (c *Client) GetMasterIdentifier(ctx context.Context) (MasterIdentifier, error) {
	return callTyped[MasterIdentifier](ctx, c, "supvisors.get_master_identifier")
}

// GetAllInstancesInfo returns information about all nodes, including those that are down.
func (c *Client) GetAllInstancesInfo(ctx context.Context) ([]InstanceInfo, error) {
	return callTyped[[]InstanceInfo](ctx, c, "supvisors.get_all_instances_info")
}

// GetInstanceInfo returns information about the nodes with the given identifier, nick or stereotype. An unknown name
// results in a [BadName] fault.
func (c *Client) GetInstanceInfo(ctx context.Context, name string) ([]InstanceInfo, error) {
	return callTyped[[]InstanceInfo](ctx, c, "supvisors.get_instance_info", name)
}

// GetAllApplicationsInfo returns information about all applications.
func (c *Client) GetAllApplicationsInfo(ctx context.Context) ([]ApplicationInfo, error) {
	return callTyped[[]ApplicationInfo](ctx, c, "supvisors.get_all_applications_info")
}

// GetApplicationInfo returns information about one application. An unknown name results in a [BadName] fault.
func (c *Client) GetApplicationInfo(ctx context.Context, name string) (ApplicationInfo, error) {
	return callTyped[ApplicationInfo](ctx, c, "supvisors.get_application_info", name)
}

// GetAllClusterProcessInfo returns information about the processes of all nodes.
func (c *Client) GetAllClusterProcessInfo(ctx context.Context) ([]ClusterProcessInfo, error) {
	return callTyped[[]ClusterProcessInfo](ctx, c, "supvisors.get_all_process_info")
}

// GetClusterProcessInfo returns information about the process "application:process", or about all processes of
// "application:*". An unknown name results in a [BadName] fault.
func (c *Client) GetClusterProcessInfo(ctx context.Context, namespec string) ([]ClusterProcessInfo, error) {
	return callTyped[[]ClusterProcessInfo](ctx, c, "supvisors.get_process_info", namespec)
}

// GetConflicts returns the processes of managed applications that run on more than one node.
func (c *Client) GetConflicts(ctx context.Context) ([]ClusterProcessInfo, error) {
	return callTyped[[]ClusterProcessInfo](ctx, c, "supvisors.get_conflicts")
}

// StartApplication starts a managed application in the order of its rules. If wait is true, it returns once the start
// has ended. An application that is not stopped results in an [AlreadyStarted] fault, and one without rules in a
// [NotManaged] fault.
func (c *Client) StartApplication(ctx context.Context, strategy StartingStrategy, name string, wait bool) error {
	return c.Call(ctx, "supvisors.start_application", nil, strategy, name, wait)
}

// StopApplication stops a managed application in the order of its rules. If wait is true, it returns once the
// processes have exited. An application that is already stopped results in a [NotRunning] fault.
func (c *Client) StopApplication(ctx context.Context, name string, wait bool) error {
	return c.Call(ctx, "supvisors.stop_application", nil, name, wait)
}

// RestartApplication is like [Client.StartApplication], but also accepts a running application, and restarts it.
func (c *Client) RestartApplication(ctx context.Context, strategy StartingStrategy, name string, wait bool) error {
	return c.Call(ctx, "supvisors.restart_application", nil, strategy, name, wait)
}

// StartClusterProcess starts a process on the node that the strategy chooses, and adds extraArgs to its command. The
// namespec may be "application:*". If wait is true, it returns once the process is running or has failed to start. A
// process that already runs on any node results in an [AlreadyStarted] fault.
func (c *Client) StartClusterProcess(
	ctx context.Context, strategy StartingStrategy, namespec, extraArgs string, wait bool,
) error {
	return c.Call(ctx, "supvisors.start_process", nil, strategy, namespec, extraArgs, wait)
}

// StopClusterProcess stops a process on all nodes that run it. The namespec may be "application:*". If wait is true, it
// returns once the process has exited. A process that is already stopped results in a [NotRunning] fault.
func (c *Client) StopClusterProcess(ctx context.Context, namespec string, wait bool) error {
	return c.Call(ctx, "supvisors.stop_process", nil, namespec, wait)
}

// RestartClusterProcess is like [Client.StartClusterProcess], but also accepts a running process, and restarts it.
func (c *Client) RestartClusterProcess(
	ctx context.Context, strategy StartingStrategy, namespec, extraArgs string, wait bool,
) error {
	return c.Call(ctx, "supvisors.restart_process", nil, strategy, namespec, extraArgs, wait)
}
