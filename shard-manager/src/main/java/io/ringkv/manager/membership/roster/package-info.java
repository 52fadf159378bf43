/**
 * The members and standbys of the manager group, and the rules for changing them. Pure: no clock, threads or IO.
 *
 * <p><b>Invariant.</b> While no change is running, the voters of the group's committed Raft configuration are exactly
 * the members in the roster; during a change they differ by at most the manager that it concerns. Two disjoint
 * majorities can therefore never exist: every change concerns one voter, is started by a ready leader from a committed
 * configuration, and is recorded in the group's log before it is made.
 *
 * <p><b>Hazards prevented.</b> Changing two voters at once, which Ratis splits at the next election; a manager that
 * lost its log and returns as a voter under its old id, without its term and votes, and gives a deposed leader a
 * majority; an aborted change that takes effect later.
 */
@NullMarked
package io.ringkv.manager.membership.roster;

import org.jspecify.annotations.NullMarked;
