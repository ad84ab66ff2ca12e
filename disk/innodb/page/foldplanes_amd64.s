#include "textflag.h"

#define PLANE 2048

// EXCHANGE swaps the bits of B that MASK selects with the bits of A that lie N places higher.
#define EXCHANGE(A, B, N, MASK) \
	VPSRLQ $N, A, Y8; \
	VPXOR  B, Y8, Y8; \
	VPAND  MASK, Y8, Y8; \
	VPXOR  Y8, B, B; \
	VPSLLQ $N, Y8, Y8; \
	VPXOR  Y8, A, A

#define BROADCAST(VALUE, X, Y) \
	MOVQ         VALUE, AX; \
	VMOVQ        AX, X; \
	VPBROADCASTQ X, Y

// func splitBits(bits *[8]plane, p *[Size]byte)
// Y0 to Y7 hold half of each of eight segments, and are transposed as 32 matrices of 8 by 8 bits.
TEXT ·splitBits(SB), NOSPLIT, $0-16
	MOVQ bits+0(FP), DI
	MOVQ p+8(FP), SI
	BROADCAST($0x5555555555555555, X9, Y9)
	BROADCAST($0x3333333333333333, X10, Y10)
	BROADCAST($0x0f0f0f0f0f0f0f0f, X11, Y11)
	MOVQ $64, CX
	MOVQ $32, DX // the distance to the next half: alternately 32 and 480

half:
	VMOVDQU 0(SI), Y0
	VMOVDQU 64(SI), Y1
	VMOVDQU 128(SI), Y2
	VMOVDQU 192(SI), Y3
	VMOVDQU 256(SI), Y4
	VMOVDQU 320(SI), Y5
	VMOVDQU 384(SI), Y6
	VMOVDQU 448(SI), Y7
	EXCHANGE(Y0, Y1, 1, Y9)
	EXCHANGE(Y2, Y3, 1, Y9)
	EXCHANGE(Y4, Y5, 1, Y9)
	EXCHANGE(Y6, Y7, 1, Y9)
	EXCHANGE(Y0, Y2, 2, Y10)
	EXCHANGE(Y1, Y3, 2, Y10)
	EXCHANGE(Y4, Y6, 2, Y10)
	EXCHANGE(Y5, Y7, 2, Y10)
	EXCHANGE(Y0, Y4, 4, Y11)
	EXCHANGE(Y1, Y5, 4, Y11)
	EXCHANGE(Y2, Y6, 4, Y11)
	EXCHANGE(Y3, Y7, 4, Y11)
	VMOVDQU Y0, (0*PLANE)(DI)
	VMOVDQU Y1, (1*PLANE)(DI)
	VMOVDQU Y2, (2*PLANE)(DI)
	VMOVDQU Y3, (3*PLANE)(DI)
	VMOVDQU Y4, (4*PLANE)(DI)
	VMOVDQU Y5, (5*PLANE)(DI)
	VMOVDQU Y6, (6*PLANE)(DI)
	VMOVDQU Y7, (7*PLANE)(DI)
	ADDQ    $32, DI
	ADDQ    DX, SI
	XORQ    $(32^480), DX
	DECQ    CX
	JNZ     half
	VZEROUPPER
	RET

// INTERLEAVE copies a plane, with the bytes of its two halves alternating. That rotates the bits of a byte's index by one.
#define INTERLEAVE(FROM, TO, LOOP) \
	XORQ       AX, AX; \
LOOP: \
	VPERMQ     $0xd8, (FROM)(AX*1), Y0; \
	VPERMQ     $0xd8, (PLANE/2)(FROM)(AX*1), Y1; \
	VPUNPCKLBW Y1, Y0, Y2; \
	VPUNPCKHBW Y1, Y0, Y3; \
	VMOVDQU    Y2, (TO)(AX*2); \
	VMOVDQU    Y3, 32(TO)(AX*2); \
	ADDQ       $32, AX; \
	CMPQ       AX, $(PLANE/2); \
	JLT        LOOP

// func transposePlane(p, a, b *plane)
TEXT ·transposePlane(SB), NOSPLIT, $0-24
	MOVQ p+0(FP), DX
	MOVQ a+8(FP), SI
	MOVQ b+16(FP), DI
	INTERLEAVE(DX, SI, first)
	INTERLEAVE(SI, DI, second)
	INTERLEAVE(DI, SI, third)
	INTERLEAVE(SI, DI, fourth)
	INTERLEAVE(DI, DX, fifth)
	VZEROUPPER
	RET

// func planeParity(parity *lanes, p *plane, carries *[2]plane)
TEXT ·planeParity(SB), NOSPLIT, $0-24
	MOVQ  p+8(FP), SI
	MOVQ  carries+16(FP), DX
	VPXOR Y0, Y0, Y0
	XORQ  AX, AX

step:
	VMOVDQU (SI)(AX*1), Y1
	VPXOR   (DX)(AX*1), Y1, Y1
	VPXOR   PLANE(DX)(AX*1), Y1, Y1
	VPXOR   Y1, Y0, Y0
	ADDQ    $32, AX
	CMPQ    AX, $PLANE
	JLT     step
	MOVQ    parity+0(FP), DI
	VMOVDQU Y0, (DI)
	VZEROUPPER
	RET

// func foldPlane(start *lanes, input, shifted, next *plane, carries *[2]plane, first, second uint64)
// One bit of f = (shifted + f) ^ second + input, where shifted = (f ^ input ^ first) << 8. Y0 holds f.
TEXT ·foldPlane(SB), NOSPLIT, $0-56
	MOVQ    start+0(FP), AX
	VMOVDQU (AX), Y0
	MOVQ    input+8(FP), SI
	MOVQ    shifted+16(FP), BX
	MOVQ    next+24(FP), DI
	MOVQ    carries+32(FP), DX
	MOVQ    first+40(FP), R8
	MOVQ    second+48(FP), R9
	BROADCAST(R8, X10, Y10)
	BROADCAST(R9, X11, Y11)
	XORQ    AX, AX

step:
	VMOVDQU (SI)(AX*1), Y1
	VMOVDQU (BX)(AX*1), Y2
	VMOVDQU (DX)(AX*1), Y3
	VMOVDQU PLANE(DX)(AX*1), Y4

	VPXOR   Y1, Y10, Y5
	VPXOR   Y0, Y5, Y5
	VMOVDQU Y5, (DI)(AX*1)

	// The first addition, and the constant.
	VPXOR   Y2, Y3, Y5
	VPAND   Y2, Y3, Y3
	VPAND   Y5, Y0, Y2
	VPOR    Y2, Y3, Y3
	VMOVDQU Y3, (DX)(AX*1)
	VPXOR   Y11, Y5, Y5
	VPXOR   Y5, Y0, Y0

	// The second addition.
	VPXOR   Y1, Y4, Y5
	VPAND   Y1, Y4, Y4
	VPAND   Y5, Y0, Y1
	VPOR    Y1, Y4, Y4
	VMOVDQU Y4, PLANE(DX)(AX*1)
	VPXOR   Y5, Y0, Y0

	ADDQ $32, AX
	CMPQ AX, $PLANE
	JLT  step
	VZEROUPPER
	RET
