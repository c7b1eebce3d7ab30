/**
 * The environment variable with the SHA-256 that a jar named by --jar or TLA2TOOLS_JAR must have.
 */
export const jarHashVariable = 'TLA2TOOLS_JAR_SHA256';
