// Package domain parses the domain option of a program, whose entries have the form [http://]NAME[/PATH].
//
// It imports no other package of the product, so the configuration, the client and the ingress can all use it. Start
// reading at Entry and ParseList.
package domain
