/**
 * What a node secures its ports with, whatever their protocol: certificates, identity providers,
 * and the record of what the mode {@code observe} would refuse. Start with {@code NodeSecurity}.
 */
@NullMarked
package io.flotilla.node.security;

import org.jspecify.annotations.NullMarked;
