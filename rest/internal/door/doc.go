// Package door defines the authentication policy of the agent and device APIs. The package dispatch enforces it.
//
// Both APIs export [Door] through an alias, so the path of this package is part of the identity of a public type.
// Do not rename the package or move the type: apidiff reports either as an incompatible change.
package door
