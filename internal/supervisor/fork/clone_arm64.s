#include "textflag.h"

// func clone(flags uintptr, first *call) (result uintptr)
TEXT ·clone(SB), NOSPLIT, $0-24
	MOVD	flags+0(FP), R0
	MOVD	first+8(FP), R19
	MOVD	ZR, R1
	MOVD	ZR, R2
	MOVD	ZR, R3
	MOVD	ZR, R4
	MOVD	$220, R8 // SYS_CLONE
	SVC
	CBZ	R0, child
	MOVD	R0, result+16(FP)
	RET
child:
	MOVD	0(R19), R8
	MOVD	8(R19), R0
	MOVD	16(R19), R1
	MOVD	24(R19), R2
	MOVD	32(R19), R3
	SVC
	MOVD	R0, 40(R19)
	CMN	$4095, R0
	BCC	next // no error
	MOVD	48(R19), R1
	CBZ	R1, next // the call may fail
	MOVD	R1, R19
	B	child
next:
	ADD	$56, R19
	B	child
