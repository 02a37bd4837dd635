// Package frontend groups the parts that serve the core in protocols other than XML-RPC.
//
// Package restapi serves the REST API, package legacyui Supervisor's web pages, and package events the event interface
// of Supvisors. They translate and hold no policy. The folder edge has the device API and the agent API.
package frontend
