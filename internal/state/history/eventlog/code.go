package eventlog

// These are the event codes of the Open Horizon agent that the daemon logs. Each event has a source, which is
// the object that the event is about. The comments give the type of the source, and the severity if it is not
// Info.
const (
	CodeRegistered            = "node_configuration_registration_complete" // The source is a Node.
	CodeUnregistrationStarted = "start_node_unregistration"                // The source is a Node.
	CodeUnregistered          = "node_unregistration_complete"             // The source is a Node.
	CodePeerLost              = "node_heartbeat_failed"                    // This warning has the peer Node as source.
	CodePeerBack              = "node_heartbeat_restored"                  // The source is the peer Node.
	CodeUserInputRefused      = "api_user_input_error"                     // A warning about a Node (the source).

	CodeProposalReceived   = "received_proposal"                  // The source is an Agreement.
	CodeProposalRejected   = "reject_proposal"                    // This warning has an Agreement as source.
	CodeAgreementReached   = "agreement_reached"                  // The source is an Agreement.
	CodeAgreementCancelled = "cancel_agreement"                   // The source is an Agreement.
	CodeAgreementEnded     = "agreement_canceled"                 // The source is an Agreement.
	CodeCancelledSuspended = "cancel_agreement_service_suspended" // The source is an Agreement.
	CodeCancelledTimeout   = "cancel_agreement_execution_timeout" // This warning has an Agreement as source.

	// The source of the container events is an Agreement if the cluster manages the application, and a Service
	// otherwise.
	CodeContainerRunning    = "container_running"
	CodeContainerStopped    = "container_stopped"
	CodeContainerStartError = "error_start_container" // The severity is Error.

	// CodeDeploymentConfigurationError reports an invalid signature. The source is a Node and the severity is
	// Error.
	CodeDeploymentConfigurationError = "error_in_deployment_configuration"

	CodeServiceStarting   = "start_service"            // The source is a Service.
	CodeServiceStarted    = "complete_service_startup" // The source is a Service.
	CodeServiceStartError = "error_start_service"      // This error has a Service as source.
	// CodeServiceRestarting means that a Service is restarted on this node at a client's request.
	CodeServiceRestarting = "restart_service"
	// CodeConfigurationStarted means that an update of a Service begins.
	CodeConfigurationStarted = "start_service_configuration"

	CodeConfigStateChanging = "start_changing_service_configuration_state"    // The source is a Service.
	CodeConfigStateChanged  = "changing_service_configuration_state_complete" // The source is a Service.

	// CodeDatabaseError reports a storage failure. The source is Database and the severity is Error.
	CodeDatabaseError = "database_error"
	// CodeExchangeError means that the cluster has no Master or is electing one. The source is an Exchange and
	// the severity is Error.
	CodeExchangeError = "exchange_error"
)

// These event codes are extensions in the style of the Horizon agent. Their records form an audit trail, so
// [Log.DeleteSelected] and [Log.Prune] never remove them.
const (
	CodeMasterElected     = "master_elected"
	CodeStateChanged      = "fsm_state_changed"
	CodePeerEnded         = "node_ended" // A peer was shut down on purpose.
	CodeConflictDetected  = "conflict_detected"
	CodeConflictResolved  = "conflict_resolved"
	CodeUpdateLocked      = "update_locked"
	CodeDeviceReboot      = "device_reboot"
	CodeDeviceShutdown    = "device_shutdown"
	CodeDevicePurge       = "device_purge"
	CodeDeviceHostConfig  = "device_host_config"
	CodeAPIKeyRegenerated = "api_key_regenerated"
)

var auditCodes = map[string]bool{
	CodeMasterElected:     true,
	CodeStateChanged:      true,
	CodePeerEnded:         true,
	CodeConflictDetected:  true,
	CodeConflictResolved:  true,
	CodeUpdateLocked:      true,
	CodeDeviceReboot:      true,
	CodeDeviceShutdown:    true,
	CodeDevicePurge:       true,
	CodeDeviceHostConfig:  true,
	CodeAPIKeyRegenerated: true,
}
