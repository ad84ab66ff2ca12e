// Command sign creates the signing key and the signed update file for machines that run the boot image.
//
//	sign key FILE                   prints the public key, creating FILE if it does not exist
//	sign VERSION KEY PROGRAM OUT    PROGRAM is a unified kernel image
//
// firmware/image/image.sh runs this command. firmware/release describes the file format.
package main
