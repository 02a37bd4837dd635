// Package apikeys is the part that loads the keys which the device API and the agent API share.
package apikeys
